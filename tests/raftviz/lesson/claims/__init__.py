"""What the right answer of each quiz question claims about the cluster at the end of its proof.

A claim is a condition, in which ``start`` is the cluster when the question is asked. It may also
use what the student can watch or read, and a goal cannot:

``sent``      the messages that were sent during the proof, each as ``"append_ok 2>1"``
``probed``    for each follower, the distinct prevLogIndex values in those messages, in order
``match``     the leader's matchIndex for each follower, as ``match[2]``
``took``      the milliseconds that the latest operation took, or has waited so far
``elapsed``   the milliseconds that the proof took
``violated``  the names of the violated properties
"""

from tests.raftviz.lesson.claims import basics, clients, leadership, log_safety, operations, quorums

TOPICS = basics, log_safety, quorums, leadership, clients, operations

CLAIMS = {lesson: claims for topic in TOPICS for lesson, claims in topic.CLAIMS.items()}
"""The claims by lesson, and then by the id of the step."""

UNDECIDED = {step: condition for topic in TOPICS for step, condition in topic.UNDECIDED.items()}
"""What must hold while a question is open, where a later moment would give its answer away."""
