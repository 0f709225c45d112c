"""What operators do with a cluster. Each procedure ends with a cluster that works."""

import signal
from dataclasses import replace

from tests.compatibility.procedures.site import VOTERS
from tests.support.cluster import Relay
from tests.support.ports import free_addresses

LEARNER = 4
STORAGE_UNUSABLE = 3
RECOVERED = "votes and counts again"
RARELY_CAMPAIGNS = "--election-timeout", "150ms..10000s"


def new_address():
    return free_addresses(1)[0]


async def add_learner(site):
    address = new_address()
    await site.serve("d4", LEARNER, address)
    await site.ask(lambda client: client.add_learner(LEARNER, address), "the learner is added")
    site.cluster.addresses[LEARNER] = address
    await site.require_health()


async def move(site, server, peers=()):
    await site.kill(f"d{server}")
    site.cluster.addresses[server] = address = new_address()
    await site.serve(f"d{server}", server, address, peers)


async def require_recovery(site, directory):
    await site.until(lambda: RECOVERED in site.log(directory), f"{directory} recovers")
    await site.require_health()


# --- Members and disks ---------------------------------------------------------------------------


async def kill_and_restart_all(site):
    addresses = await site.found()
    await site.kill("d1", "d2", "d3")
    for server in VOTERS:
        await site.serve(f"d{server}", server, addresses[server], addresses)
    await site.require_health()


async def replace_a_member(site):
    await site.found()
    await add_learner(site)
    await site.ask(lambda client: client.promote(LEARNER), "the learner is promoted")
    await site.ask(lambda client: client.remove(1), "server 1 is removed")
    await site.kill("d1")
    del site.cluster.addresses[1]
    await site.require_health()


async def replace_a_disk(site):
    addresses = await site.found()
    await site.kill("d3")
    await site.serve("e3", 3, addresses[3])
    await require_recovery(site, "e3")


async def replace_a_disk_beside_a_mistyped_peer(site):
    addresses = await site.found()
    await site.kill("d1", "d2", "d3")
    await site.serve("d1", 1, addresses[1], addresses | {3: new_address()})
    await site.serve("d2", 2, addresses[2], addresses, *RARELY_CAMPAIGNS)
    await site.serve("e3", 3, addresses[3])
    await require_recovery(site, "e3")


async def restore_a_backup_as_a_new_cluster(site):
    addresses = await site.found()
    await site.kill("d3")
    site.copy("d3", "backup")
    await site.kill("d1", "d2")
    flags = "--cluster", "restored", "--data", "r3", "--address", addresses[3], "--accept-loss"
    await site.run("new-cluster", "backup", *flags)
    site.cluster = replace(site.cluster, name="restored", addresses={3: addresses[3]})
    await site.serve("r3", 3, addresses[3])
    await site.require_health()


async def swap_a_directory_under_its_server(site):
    addresses = await site.found()
    site.copy("d3", "copy")
    (site.folder / "d3").rename(site.folder / "old")
    (site.folder / "d3").symlink_to("copy")
    await site.until(lambda: site.process("d3").returncode == STORAGE_UNUSABLE, "server 3 stops")
    (site.folder / "d3").unlink()
    (site.folder / "old").rename(site.folder / "d3")
    await site.serve("d3", 3, addresses[3], addresses)
    await site.require_health()


# --- Moves ---------------------------------------------------------------------------------------


async def move_a_server(site):
    await site.found()
    await move(site, 3)
    await site.require_listed(3)
    await site.require_health()


async def move_a_server_to_another_host(site):
    await site.found()
    await site.kill("d3")
    site.copy("d3", "e3")
    site.cluster.addresses[3] = address = new_address()
    await site.serve("e3", 3, address)
    await site.require_listed(3)
    await site.require_health()


async def move_each_server_with_its_first_peers(site):
    first = await site.found()
    for server in VOTERS:
        await site.require_health()
        await site.snapshot(server)
        await move(site, server, first)
        await site.require_listed(server)
        await site.lead(server)
    await site.require_health()


async def move_the_leader_while_a_disk_is_lost(site):
    first = await site.found()
    await move(site, 3, first)
    await site.require_listed(3)
    await site.lead(3)
    await site.require_health()
    await site.snapshot(1)
    await site.kill("d2", "d3")
    await move(site, 1, first)
    await site.serve("d2", 2, first[2], first, *RARELY_CAMPAIGNS)
    await site.require_listed(1)
    await site.serve("e3", 3, site.cluster.addresses[3])
    await require_recovery(site, "e3")


async def move_all_voters_away_from_a_learner(site):
    await site.found()
    await add_learner(site)
    await site.kill("d1", "d2", "d3")
    moved = {server: new_address() for server in VOTERS}
    site.cluster.addresses |= moved
    for server in VOTERS:
        await site.serve(f"d{server}", server, moved[server], moved)
    await site.require_health()


async def start_a_replacement_before_the_old_process_stops(site):
    await _overlap(site, is_copied=False)


async def start_a_copied_directory_before_the_old_process_stops(site):
    await _overlap(site, is_copied=True)


async def _overlap(site, *, is_copied):
    addresses = await site.found()
    await site.lead(1)
    if is_copied:
        site.copy("d3", "e3")
    address = new_address()
    await site.serve("e3", 3, address, addresses)
    await site.until(lambda: "two processes" in site.log("d1") + site.log("d2"), "the twin calls")
    await site.kill("d3")
    site.cluster.addresses[3] = address
    await site.require_health()


async def replace_a_silent_host_under_its_name(site):
    """A relay stands for the name. The old host keeps its connections, but answers nothing."""
    addresses = await site.found()
    name = Relay(addresses[3])
    try:
        site.cluster.addresses[3] = advertised = await name.start()
        peers = site.cluster.addresses
        await site.kill("d1", "d2", "d3")
        await site.serve("d1", 1, addresses[1], peers)
        await site.serve("d2", 2, addresses[2], peers, *RARELY_CAMPAIGNS)
        await site.serve("d3", 3, addresses[3], peers, "--advertise", advertised, *RARELY_CAMPAIGNS)
        await site.require_health()
        site.process("d3").send_signal(signal.SIGSTOP)
        name.redirect(address := new_address())
        await site.serve("e3", 3, address, (), "--advertise", advertised)
        await require_recovery(site, "e3")
    finally:
        name.close()


# --- Copies --------------------------------------------------------------------------------------


async def run_a_copy(site):
    await site.found()
    await _run_copy(site, site.cluster.secret_file, runs=1)


async def restart_a_copy_whose_peers_omit_a_learner(site):
    await site.found()
    await add_learner(site)
    await _run_copy(site, site.cluster.secret_file, runs=2)


async def restart_a_copy_that_has_its_own_secret(site):
    await site.found()
    await add_learner(site)
    await _run_copy(site, "another secret", runs=2)


async def _run_copy(site, secret_file, runs):
    """Copy the voters, and run the copy beside them. The voters must not be disturbed."""
    original = site.cluster
    first = {server: original.addresses[server] for server in VOTERS}
    await site.kill("d1", "d2", "d3")
    for server in VOTERS:
        site.copy(f"d{server}", f"c{server}")
        site.confirm_move(f"c{server}")
        await site.serve(f"d{server}", server, first[server], first)
    copy = site.new_cluster(original.name, secret_file)
    copy.addresses = {server: new_address() for server in VOTERS}
    await site.require_health()
    for _ in range(runs):
        for server, address in copy.addresses.items():
            await site.serve(f"c{server}", server, address, copy.addresses, cluster=copy)
        for server in VOTERS:
            await site.require_listed(server, copy)
        await site.kill("c1", "c2", "c3")
    await site.require_health()
