"""Clients that write before they read, or never read. Whoever reads in the end gets every reply,
however much it wrote first; whoever does not costs memory up to maxmemory-clients, and then its
connection."""

import contextlib
import os
import threading
import time

from kindred import (SLOWNESS, Client, Cluster, ReplyError, Server, check_time, free_port, info,
                     run, wait_until)
from tls_test import TLS, Authority, TlsClient

MIB = 1 << 20
VALUE = b"v" * 100_000
# What the memory may grow by beyond the limit: a turn's replies, what one connection has in flight
# at other nodes, what allocators keep of what was freed.
BEYOND_BYTES = 64 * MIB * SLOWNESS
ANSWER_SECONDS = 1.0 * SLOWNESS


def one_server(directory, *options):
    """Without syncs: nothing here is about the disk."""
    server = Server(os.path.join(directory, "alone"), free_port(), "--appendfsync", "no", *options)
    return server.start().wait_ready()


def three_servers(directory, *options):
    return Cluster(directory, options=("--appendfsync", "no", *options)).start()


def memory_bytes(server, which="VmRSS"):
    """What is resident; "VmHWM": the most that was since it was started."""
    with open(f"/proc/{server.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) * 1024 for line in status if line.startswith(which))


def write_then_read(client, gets, sets):
    """Many large replies first, then many large commands: neither side's system has room for all of
    them, so that a server that waits for its reader would wait for ever."""
    client("set", "large", VALUE)
    client.send_raw(Client.encode("get", "large") * gets +
                    b"".join(Client.encode("set", f"k{n}", VALUE) for n in range(sets)))
    wrong = [reply for reply in (client.read() for _ in range(gets)) if reply != VALUE]
    wrong += [reply for reply in (client.read() for _ in range(sets)) if reply != "OK"]
    assert not wrong, f"{len(wrong)}, the first: {wrong[0]!r:.200}"
    assert client("get", f"k{sets - 1}") == VALUE


def test_whoever_writes_all_before_it_reads_gets_all_replies(directory):
    server = one_server(directory)
    for port in (server.port, server.cluster_port):
        with Client(port) as client:
            write_then_read(client, 60, 40)
            write_then_read(client, 600, 400)


def test_that_is_so_on_three_nodes(directory):
    for server in three_servers(directory):
        with server.client() as client:
            write_then_read(client, 60, 40)
            write_then_read(client, 600, 40)


def test_that_is_so_by_tls(directory):
    authority = Authority(directory)
    port = free_port()
    Server(os.path.join(directory, "node"), port, "--appendfsync", "no", "--tls-port", port + TLS,
           *authority.options()).start().wait_ready()
    with TlsClient(port + TLS, authority.context()) as client:
        write_then_read(client, 60, 40)
        write_then_read(client, 600, 400)


def test_that_is_so_for_transactions_and_mget(directory):
    for server in one_server(directory), three_servers(directory)[0]:
        with server.client() as client:
            client("mset", *(word for n in range(20) for word in ("{k}%d" % n, VALUE)))
            keys = ["{k}%d" % n for n in range(20)]
            transaction = (Client.encode("multi") + Client.encode("mget", *keys) +
                           b"".join(Client.encode("get", key) for key in keys) +
                           Client.encode("set", "{k}0", VALUE) * 10 + Client.encode("exec"))
            client.send_raw((Client.encode("mget", *keys) + transaction) * 20)
            for _ in range(20):
                assert client.read() == [VALUE] * 20
                assert [client.read() for _ in range(32)] == ["OK"] + ["QUEUED"] * 31
                assert client.read() == [[VALUE] * 20] + [VALUE] * 20 + ["OK"] * 10


def test_what_is_behind_a_quit_keeps_nobody_from_reading(directory):
    server = one_server(directory)
    with server.client() as client:
        client("set", "large", VALUE)
        with contextlib.suppress(ConnectionError):
            client.send_raw(Client.encode("get", "large") * 200 + Client.encode("quit") +
                            Client.encode("set", "large", VALUE) * 400)
        assert client.read() == VALUE


def write_without_reading(client, command, seconds):
    """Until the server does not take any more, or hangs up."""
    client.socket.settimeout(1.0)
    end = time.monotonic() + seconds
    with contextlib.suppress(OSError):
        while time.monotonic() < end:
            client.send_raw(command * 50)
            time.sleep(0.001)


def evicted(server):
    return int(info(server, "stats")["evicted_clients"])


def slowest_answer(server, busy):
    """How long another client waits at most while the thread runs."""
    slowest = 0.0
    with server.client() as other:
        while busy.is_alive():
            begun = time.monotonic()
            assert other("set", "other", "value") == "OK" and other("get", "other") == b"value"
            slowest = max(slowest, time.monotonic() - begun)
    return slowest


def test_who_never_reads_is_disconnected_at_the_limit_and_nobody_else(directory):
    limit = 64 * MIB
    options = ("--maxmemory-clients", limit)
    for server in one_server(directory, *options), three_servers(directory, *options)[0]:
        with server.client() as modest, server.client(timeout=30.0) as rude:
            modest("set", "large", VALUE)
            modest.send_raw(Client.encode("get", "large") * 30)  # some wait for him, too
            before = memory_bytes(server)
            sender = threading.Thread(target=write_without_reading,
                                      args=(rude, Client.encode("echo", VALUE), 60.0))
            sender.start()
            slowest = slowest_answer(server, sender)
            grown = memory_bytes(server, "VmHWM") - before
            print(f"    {grown / MIB:.0f} MiB more in memory, another client waited "
                  f"{slowest * 1000:.0f} ms at most")
            assert grown < limit * SLOWNESS + BEYOND_BYTES
            assert evicted(server) == 1
            assert all(modest.read() == VALUE for _ in range(30))
            check_time(slowest, ANSWER_SECONDS, "answering another client")
        log = server.log_text()
        assert "client buffers exceed maxmemory-clients" in log and "cmd=echo" in log


def test_nobody_waits_for_who_never_reads(directory):
    server = one_server(directory, "--maxmemory-clients", "1gb")
    with server.client() as rude:
        rude("set", "large", b"x" * MIB)

        def unread_bytes():
            return int(info(server, "clients")["client_recent_max_output_buffer"])

        def pile_up():
            write_without_reading(rude, Client.encode("get", "large"), 3.0 * SLOWNESS)
            wait_until(lambda: unread_bytes() > 256 * MIB, 30.0, "the replies are made")

        sender = threading.Thread(target=pile_up)
        sender.start()
        slowest = slowest_answer(server, sender)
        waiting = unread_bytes()
        print(f"    {waiting / MIB:.0f} MiB wait for it, another client waited "
              f"{slowest * 1000:.0f} ms at most")
        assert waiting > 256 * MIB
        assert evicted(server) == 0
        check_time(slowest, ANSWER_SECONDS, "answering another client")


def test_a_slow_reader_of_much_more_than_the_limit_is_not_disconnected(directory):
    """Its commands wait while too much of their replies does."""
    server = one_server(directory, "--maxmemory-clients", "32mb")
    asked = 400
    with server.client(timeout=60.0) as slow:
        slow("set", "large", b"x" * MIB)
        before = memory_bytes(server)
        sender = threading.Thread(target=slow.send_raw,
                                  args=(Client.encode("get", "large") * asked,))
        sender.start()
        for _ in range(asked):
            assert len(slow.read()) == MIB
            time.sleep(0.002)
        sender.join()
        grown = memory_bytes(server, "VmHWM") - before
        print(f"    {grown / MIB:.0f} MiB more in memory")
        assert grown < 32 * MIB * SLOWNESS + BEYOND_BYTES
        assert evicted(server) == 0


def test_the_limit_can_be_changed_and_seen(directory):
    server = one_server(directory)
    with server.client() as admin, server.client() as rude:
        assert admin("config", "get", "maxmemory-clients") == [b"maxmemory-clients", b"25%"]
        rude("client", "setname", "rude")
        rude("set", "large", b"x" * MIB)
        rude.send_raw(Client.encode("get", "large") * 50)

        def held(field):
            line, = (line for line in admin("client", "list").decode().splitlines()
                     if "name=rude" in line)
            return int(dict(word.split("=", 1) for word in line.split())[field])

        wait_until(lambda: held("omem") > 40 * MIB, what="the replies are made")
        assert held("tot-mem") >= held("omem")
        total = held("tot-mem")  # first, as it may still grow
        assert int(info(server, "memory")["mem_clients_normal"]) >= total
        admin("config", "set", "maxmemory-clients", "100mb")
        assert admin("config", "get", "maxmemory-clients") == [b"maxmemory-clients", b"104857600"]
        for wrong in ("101%", "-1", "much"):
            with contextlib.suppress(ReplyError):
                admin("config", "set", "maxmemory-clients", wrong)
                raise AssertionError(f"{wrong} was taken")
        assert evicted(server) == 0
        admin("config", "set", "maxmemory-clients", "10mb")
        wait_until(lambda: evicted(server) == 1, what="it is disconnected")
        wait_until(lambda: b"name=rude" not in admin("client", "list"), what="it is forgotten")
        assert int(info(server, "memory")["mem_clients_normal"]) < MIB


def test_who_is_not_to_be_evicted_may_hold_more(directory):
    server = one_server(directory, "--maxmemory-clients", "10mb")
    with server.client(timeout=30.0) as spared:
        spared("client", "no-evict", "on")
        spared("set", "large", b"x" * MIB)
        spared.send_raw(Client.encode("get", "large") * 50)
        wait_until(lambda: int(info(server, "memory")["mem_clients_normal"]) > 40 * MIB)
        assert server.answers()
        assert all(len(spared.read()) == MIB for _ in range(50))
        assert evicted(server) == 0


if __name__ == "__main__":
    run(globals())
