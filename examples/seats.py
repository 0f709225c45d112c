import asyncio
import io
import itertools
import json
import sys

from raft import Config, Member, ServerConfig, StateMachine, Wal, read_secret

SERVERS = {1: "127.0.0.1:7001", 2: "127.0.0.1:7002", 3: "127.0.0.1:7003"}


class Seats(StateMachine):
    def __init__(self):
        self.sold = {}

    def apply(self, index, command):
        seat, _, buyer = command.decode(errors="replace").partition(" ")
        return self.sold.setdefault(seat, buyer).encode()

    def query(self, seat):
        return self.sold.get(seat.decode(errors="replace"), "unsold").encode()

    def snapshot(self):
        seats = iter(self.sold.items())
        while some := dict(itertools.islice(seats, 1000)):
            yield json.dumps(some).encode() + b"\n"

    def restore(self, snapshot):
        sold = {}
        for line in io.BytesIO(snapshot):
            sold.update(json.loads(line))
            yield
        self.sold = sold


async def main(me, port):
    async def sell(reader, writer):
        async for line in reader:
            writer.write(await raft.propose(line.strip()) + b"\n")

    addresses = tuple(SERVERS.items())
    core = Config(me, tuple(SERVERS), addresses=addresses, pre_vote=True, check_quorum=True)
    config = ServerConfig(core, "seats", read_secret("demo.secret"))
    async with Member(config, Wal(f"seats{me}", "seats", me, members=SERVERS), Seats()) as raft:
        await asyncio.start_server(sell, "127.0.0.1", port)
        await raft.run()


if __name__ == "__main__":
    asyncio.run(main(*map(int, sys.argv[1:])))
