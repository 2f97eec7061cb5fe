"""Commands that wait: in MULTI, and under CLIENT PAUSE."""

from kindred import Client, Cluster, ReplyError, info, run, wait_until

NOT_QUEUED = {"exec", "discard", "multi", "watch", "quit", "reset"}


def every_command(client):
    """Each row and subcommand, with as few arguments as it takes."""
    for command in client("command"):
        for name, arity, *_ in [command, *command[9]]:
            words = name.decode().split("|")
            if words[0] not in NOT_QUEUED:
                yield words + ["0"] * (abs(arity) - len(words))


def test_exec_has_one_element_for_each_command(directory):
    server = Cluster(directory, 1, ("--enable-debug-command", "yes")).start()[0]
    queues = [[words] for words in every_command(server.client())]
    assert len(queues) > 400
    queues += [[("debug", "sleep", 0.01)], [("client", "reply", "off"), ("client", "reply", "on")],
               [("client", "reply", "skip"), ("client", "reply", "on")]]
    for port in (server.port, server.cluster_port):
        for queue in queues:
            with Client(port) as client:
                *queued, replies = client.pipeline([("multi",), *queue, ("echo", "last"), ("exec",)])
                if any(isinstance(reply, ReplyError) for reply in queued):
                    assert str(replies).startswith("EXECABORT"), (queue, replies)
                elif queue[0][0].startswith(("evalsha", "fcall")):  # an unknown one fails the whole
                    assert str(replies).startswith(("NOSCRIPT", "ERR Function not found")), replies
                else:
                    assert isinstance(replies, list), (queue, replies)
                    assert replies[len(queue):] == [b"last"], (queue, replies)


def test_the_queue_counts_against_the_query_buffer_limit(directory):
    client = Cluster(directory, 1, ("--client-query-buffer-limit", "1mb")).start()[0].client()
    replies = client.pipeline([("multi",), *[("set", "k", "v" * 400_000)] * 3, ("exec",)])
    assert replies[:3] == ["OK", "QUEUED", "QUEUED"], replies
    assert isinstance(replies[3], ReplyError) and str(replies[4]).startswith("EXECABORT"), replies
    assert client("exists", "k") == 0
    replies = client.pipeline([("multi",), *[("exists", *[""] * 10_000)] * 10, ("exec",)])
    assert str(replies[-1]).startswith("EXECABORT"), replies


def test_a_pause_of_writes_holds_what_redis_holds(directory):
    server = Cluster(directory, 1).start()[0]
    client = server.client()
    reader = "#!lua flags=no-writes\nreturn 1"
    client("function", "load", "#!lua name=lib\nredis.register_function{function_name='reads', "
           "callback=function() return 1 end, flags={'no-writes'}}")
    assert "out of range" in str(client.pipeline([("client", "pause", 2**63 - 1, "write")])[0])
    client("client", "pause", 600_000, "write")
    assert client("eval", reader, 0) == client("fcall", "reads", 0) == 1
    assert client("evalsha", client("script", "load", reader), 0) == 1
    held = {server.client(): command for command in (
        ("pfcount", "k"), ("publish", "c", "m"), ("eval", "return 0", 0),
        ("eval", "#!lua\nreturn 0", 0))}
    for each, command in held.items():
        each.send(*command)
    wait_until(lambda: info(server, "clients")["blocked_clients"] == str(len(held)))
    client("client", "unpause")
    assert [each.read() for each in held] == [0] * len(held)


if __name__ == "__main__":
    run(globals())
