"""A Maelstrom program that does what the key of a write names. It has no Raft in it.

Its arguments choose its level (``plain`` reports no state, ``real-time`` declines lockstep) and
its behaviour at the start. A JSON object adds fields to its ``init_ok``.
"""

import json
import os
import signal
import stat
import sys
import time

FLAGS = sys.argv[1:]
me = deadline = init = None
now = 0.0
store = {}


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def log(text):
    print(text, file=sys.stderr, flush=True)


def act(key, value):
    global deadline
    match key:
        case "say":
            os.write(1, f"{value}\n".encode())  # the lab gets all of its lines at once
        case "flood":
            while True:
                send(me, type="again", padding="." * value)
        case "log":
            send("lab", type="state", log=[{"term": 1, "op": "." * 1000}] * value)
        case "send":
            send("n2", type="again", padding="." * value)
        case "chatter":
            sys.stderr.write("".join(f"line {number}\n" for number in range(value)))
            sys.stderr.flush()
        case "blurt":
            print("oops", flush=True)
            time.sleep(0.05)  # the lab reads that line meanwhile
            log("after the garbage")
        case "hang":
            time.sleep(1000)
        case "raise":
            raise RuntimeError(value)
        case "timer":
            deadline = now + float(value) / 1000
        case "save":
            with open(os.path.join(init["data"], value), "w"):
                os.makedirs(os.path.join(init["data"], "folder"), exist_ok=True)
        case _:
            store[key] = value


def start(message):
    global me, init
    init, me = message["body"], message["body"]["node_id"]
    if "mute" in FLAGS:
        return
    if "broken" in FLAGS:
        raise RuntimeError("no start")
    if "stubborn" in FLAGS:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
    if "pipes" in FLAGS:
        log([stat.S_ISFIFO(os.fstat(stream).st_mode) for stream in (0, 1)])
    if "verbose" in FLAGS:
        log(json.dumps({**init, "files": os.listdir(init["data"]), "env": os.getenv("PUPPET")}))
    offers = next((json.loads(flag) for flag in FLAGS if flag.startswith("{")), {})
    send("c0", type="init_ok", in_reply_to=1, lockstep="real-time" not in FLAGS, **offers)
    if "plain" not in FLAGS:
        send("lab", type="state", **({"term": 0} if "forgets" in FLAGS else {}))
    if "leads" in FLAGS:
        send("n1" if me == "n2" else "n2", type="append_entries", term=1)


for line in sys.stdin:
    message = json.loads(line)
    src, body = message["src"], message["body"]
    match body["type"]:
        case "init":
            start(message)
        case "tick":
            assert body["now"] >= now
            now = body["now"]
            if deadline is not None and deadline <= now:
                deadline = None
                log(f"timer at {now:.3f}")
            send("lab", type="idle", next=deadline)
        case "write" if body["key"] == "forward" and body["value"] != me:
            print(json.dumps({**message, "dest": body["value"]}), flush=True)
        case "write" if body["key"] == "fail":
            send(src, type="error", in_reply_to=body["msg_id"], code=body["value"], text="no")
        case "write":
            if "verbose" in FLAGS:
                log(f"{src} writes {body['key']!r} {body['value']!r}")
            act(body["key"], body["value"])
            send(src, type="write_ok", in_reply_to=body["msg_id"])
        case "read" if body["key"] in store:
            send(src, type="read_ok", in_reply_to=body["msg_id"], value=store[body["key"]])
        case "read":
            send(src, type="error", in_reply_to=body["msg_id"], code=20)
        case "echo":
            log(line.strip())
        case "again":
            pass
        case other:
            log(f"{other} from {src} at {now:.3f}")
