"""How does ``raftviz seeds`` get from its command line to its report?"""
