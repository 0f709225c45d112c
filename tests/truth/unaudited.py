"""The wordings that no audited run can show, each with the reason. They need no claim."""

GUESS = "the lab guesses only about a student's program, which has no core for the audit to read"
PROGRAM = "it describes a student's program, which has no core for the audit to read"

UNAUDITED = {
    "the lab guesses roles from messages": GUESS,
    "appears to lead": GUESS,
    "appears to lead term {}": GUESS,
    "{} appear to lead": GUESS,
    "No server appears to lead": GUESS,
    "appeared to lead": GUESS,
    "appears to have stepped down": GUESS,
    "appears to start an election": GUESS,
    "{} is done": GUESS,
    "becomes the leader of term {}": PROGRAM,
    "it reports {} votes": PROGRAM,
    "S{} has the highest term": PROGRAM,
    "it is paused": PROGRAM,
    "{} clock kept running": PROGRAM,
    "their data directories": PROGRAM,
    "The servers are starting": "the audit begins when the servers have started",
    "is undecided": "the linearizability checker must exhaust its search on a single key",
    "it lost its persistent state": "it is shown only for a wiped leader, which no run stages",
    "{} differ at index {}": "it needs the server processes of --machine",
}
