"""What clients publish reaches clients of other nodes: in order, at once when they have subscribed,
again when a node is back, and whatever a slow one among them does."""

import os

from kindred import Client, Cluster, Server, free_port, run, wait_until


def subscribed(server, *channels):
    client = server.client()
    client.send("subscribe", *channels)
    assert [client.read()[2] for _ in channels] == list(range(1, len(channels) + 1))
    return client


def is_closed(client):
    """It has read all that was sent, and there is the end."""
    try:
        while client.socket.recv(1 << 20):
            pass
    except ConnectionError:
        pass
    return True


def a_subscription_holds_everywhere_when_it_is_confirmed(cluster):
    for number in range(100):
        channel = f"reply:{number}"
        with subscribed(cluster[number % 3], channel) as waiting, \
                cluster[(number + 1) % 3].client() as other:
            assert other("publish", channel, number) == 1
            assert waiting.read() == [b"message", channel.encode(), b"%d" % number]


def messages_cross_nodes_in_their_order(cluster):
    listeners = [subscribed(server, "news", "other") for server in cluster]
    with cluster[1].client() as publisher, cluster[2].client() as third:
        assert third("pubsub", "numsub", "news") == [b"news", 3]
        sent = [("publish", "news" if n % 3 else "other", n) for n in range(2000)]
        assert publisher.pipeline(sent) == [3] * len(sent)
        for listener in listeners:
            heard = [listener.read() for _ in sent]
            assert heard == [[b"message", c.encode(), b"%d" % n] for _, c, n in sent]
        # Whoever hears of a write sees it.
        for n in range(100):
            publisher.pipeline([("set", "k", n), ("publish", "news", "look")])
            assert listeners[2].read()[2] == b"look"
            assert third("get", "k") == b"%d" % n
        # Over several connections, if each waits for its answer.
        with cluster[1].client() as second:
            for n in range(200):
                (publisher if n % 2 else second)("publish", "news", n)
        for listener in listeners[:2]:
            assert [listener.read()[2] for _ in range(100)] == [b"look"] * 100
        for listener in listeners:
            assert [listener.read()[2] for _ in range(200)] == [b"%d" % n for n in range(200)]
        # Large ones do not pile up on the way.
        sent = [("publish", "news", b"%d" % n + b"x" * 500_000) for n in range(40)]
        for listener in listeners[:2]:
            listener.send("unsubscribe", "news")
        while listeners[0].read()[0] != b"unsubscribe" or listeners[1].read()[0] != b"unsubscribe":
            pass
        assert publisher.pipeline(sent) == [1] * len(sent)
        assert [listeners[2].read()[2][:2] for _ in sent] == [message[:2] for _, _, message in sent]
    for listener in listeners:
        listener.close()


def a_node_that_was_killed_is_no_obstacle_and_comes_back(cluster):
    with cluster[0].client() as publisher, subscribed(cluster[1], "c") as near:
        far = subscribed(cluster[2], "c", "only-there")
        assert publisher("publish", "c", "both") == 2
        cluster[2].kill()
        far.close()
        wait_until(lambda: publisher("publish", "c", "one") == 1, 5.0, "the dead do not count")
        assert publisher("pubsub", "channels") == [b"c"]
        cluster[2].start().wait_ready()
        cluster.wait_ready()
        assert publisher("pubsub", "numsub", "c", "only-there") == [b"c", 1, b"only-there", 0]
        with subscribed(cluster[2], "c") as far:
            assert publisher("publish", "c", "again") == 2
            assert far.read() == [b"message", b"c", b"again"]
        # It has heard what the others' clients subscribe to.
        with cluster[2].client() as other:
            wait_until(lambda: other("publish", "c", "back") == 1, 5.0)
        while near.read()[2] != b"back":
            pass


def test_three_nodes(directory):
    cluster = Cluster(directory, options=("--threads", 2)).start()
    a_subscription_holds_everywhere_when_it_is_confirmed(cluster)
    messages_cross_nodes_in_their_order(cluster)
    a_node_that_was_killed_is_no_obstacle_and_comes_back(cluster)


def test_a_slow_subscriber_is_closed_and_others_go_on(directory):
    server = Server(os.path.join(directory, "node"), free_port(), "--threads", 2).start()
    server.wait_ready()
    with server.client() as publisher, subscribed(server, "c") as quick:
        publisher("config", "set", "client-output-buffer-limit", "pubsub 4mb 0 0")
        slow = subscribed(server, "c")
        size, receivers = 200_000, []
        for number in range(200):
            receivers.append(publisher("publish", "c", b"%d " % number + b"x" * size))
            assert quick.read()[2].startswith(b"%d " % number)
        assert receivers[0] == 2 and receivers[-1] == 1, receivers
        assert is_closed(slow)
        assert "client-output-buffer-limit" in server.log_text()


def test_the_cluster_face_speaks_of_its_node(directory):
    cluster = Cluster(directory, nodes=2).start()
    with subscribed(cluster[0], "c") as listener, Client(cluster[1].cluster_port) as client:
        assert client("publish", "c", "m") == 0
        assert listener.read() == [b"message", b"c", b"m"]
        assert client("pubsub", "channels") == []
        assert client("pubsub", "numsub", "c") == [b"c", 0]


if __name__ == "__main__":
    run(globals())
