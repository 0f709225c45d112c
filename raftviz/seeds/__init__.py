"""Which seed breaks the cluster? ``raftviz seeds`` runs whole labs under random faults."""
