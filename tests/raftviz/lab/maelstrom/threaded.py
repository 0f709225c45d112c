"""A correct election in the style of a threaded program: it polls, and guesses a nonsensical log.

With ``trusted`` it does not say that the log is a guess, and with ``quiet`` it never campaigns.
"""

import json
import random
import sys
from pathlib import Path

FLAGS = sys.argv[1:]
POLL = 0.01


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}))


def report():
    saved.write_text(json.dumps([term, voted_for]))
    start = dice.choice((0, 0, 1, 3, 10**12))
    log = [{"term": dice.randrange(3), "op": dice.randrange(3)} for _ in range(dice.randrange(4))]
    indexes = {name: dice.choice((0, 1, 2, 9, 2**48)) for name in ("commit", "applied")}
    guess = {"snapshot_index": start, "snapshot_term": dice.randint(1, 3), "log": log, **indexes}
    send("lab", type="state", role=role, term=term, voted_for=voted_for, **guess)


def reset_timer():
    global deadline
    deadline = now + random.uniform(0.15, 0.3)


def broadcast(kind):
    for peer in peers:
        send(peer, type=kind, term=term)


def campaign():
    global role, term, voted_for, votes
    role, term, voted_for, votes = "candidate", term + 1, me, {me}
    reset_timer()
    report()
    broadcast("request_vote")


def receive(src, body):
    global role, term, voted_for, deadline
    if body["term"] > term:
        role, term, voted_for = "follower", body["term"], None
    kind = body["type"] if body["term"] == term else None
    if kind == "request_vote" and voted_for in (None, src):
        voted_for = src
        reset_timer()
    elif kind == "request_vote_ok" and role == "candidate":
        votes.add(src)
        if 2 * len(votes) > len(peers) + 1:
            role, deadline = "leader", now
    elif kind == "append_entries":
        role = "follower"
        reset_timer()
    report()
    if kind == "request_vote" and voted_for == src:
        send(src, type="request_vote_ok", term=term)


for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    match body["type"]:
        case "init":
            me, now, role, votes = body["node_id"], body["now"], "follower", set()
            peers, wake_at = [node for node in body["node_ids"] if node != me], now
            saved, dice = Path(body["data"], "state"), random.Random(body["seed"] + 1)
            term, voted_for = json.loads(saved.read_text()) if saved.exists() else (0, None)
            random.seed(body["seed"])
            reset_timer()
            send("c0", type="init_ok", in_reply_to=1, lockstep=True, stalls=True)
            if "trusted" not in FLAGS:
                send("lab", type="guessed")
            send("lab", type="state", term=term, voted_for=voted_for, election_at="unknown")
        case "tick":
            if (now := body["now"]) >= wake_at:
                wake_at = now + POLL
                if now >= deadline and role == "leader":
                    deadline = now + 0.05
                    broadcast("append_entries")
                elif now >= deadline and "quiet" not in FLAGS:
                    campaign()
            send("lab", type="idle", next=wake_at)
        case "timeout":
            campaign()
        case "stall":
            print(f"stalls {body['seconds']} at {now:.3f}", file=sys.stderr, flush=True)
            send("lab", type="state", stalled_at=f"{now:.3f}")
        case _ if message["src"] in peers:
            receive(message["src"], body)
    sys.stdout.flush()
