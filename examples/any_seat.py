import json

from raft import StateMachine


class AnySeat(StateMachine):
    """Sells a free seat to each buyer. The servers disagree on which one."""

    def __init__(self):
        self.free = {f"A{number}" for number in range(1, 10)}
        self.sold = {}

    def choose(self):
        return next(iter(self.free))  # the order of a set differs between processes

    def apply(self, index, buyer):
        if not self.free:
            return b"sold out"
        seat = self.choose()
        self.free.remove(seat)
        self.sold[seat] = buyer.decode(errors="replace")
        return seat.encode()

    def query(self, seat):
        return self.sold.get(seat.decode(errors="replace"), "unsold").encode()

    def snapshot(self):
        return json.dumps([list(self.free), self.sold]).encode()

    def restore(self, snapshot):
        free, self.sold = json.loads(snapshot)
        self.free = set(free)


class LowestSeat(AnySeat):
    """The correction: the state alone decides the seat."""

    def choose(self):
        return min(self.free)
