"""The Sentinel port: what it answers, and when it names another master."""

import subprocess

from kindred import Client, ReplyError, Server, free_port, run, run_binary, wait_until
from sentinel_ports import agreed_master, named_port, sentinel_cluster, sentinel_port


def fields(flat):
    return {name.decode(): value.decode() for name, value in zip(flat[::2], flat[1::2])}


def error_of(client, *command):
    client.send(*command)
    reply = client.read()
    assert isinstance(reply, ReplyError), reply
    return str(reply)


def switch_message(old, new):
    return [b"pmessage", b"*master", b"+switch-master",
            f"mymaster 127.0.0.1 {old.port} 127.0.0.1 {new.port}".encode()]


def test_subscribers_hear_when_the_master_dies_returns_and_stops(directory):
    cluster = sentinel_cluster(directory)
    first = agreed_master(cluster)
    others = [server for server in cluster if server is not first]
    subscribers = [Client(sentinel_port(server)) for server in others]
    of_data = others[0].client()
    for subscriber in [*subscribers, of_data]:
        assert subscriber("psubscribe", "*master") == [b"psubscribe", b"*master", 1]
    with first.client() as client:
        assert client("publish", "+switch-master", "forged") == 1
    assert of_data.read()[3] == b"forged"

    first.kill()
    heard = [subscriber.read() for subscriber in subscribers]  # Nobody has asked meanwhile.
    second = agreed_master(cluster)
    assert heard == [switch_message(first, second)] * 2, heard
    assert of_data("ping") == [b"pong", b""]

    first.start()
    assert [subscriber.read() for subscriber in subscribers] == [switch_message(second, first)] * 2
    assert agreed_master(cluster) is first

    assert first.stop() == 0
    assert [subscriber.read() for subscriber in subscribers] == [switch_message(first, second)] * 2


def test_the_other_nodes_are_replicas_and_sentinels_and_a_minority_names_no_master(directory):
    cluster = sentinel_cluster(directory)
    master = agreed_master(cluster)
    others = [server for server in cluster if server is not master]
    client = Client(sentinel_port(master))

    def flags_by_port(subcommand):
        listed = map(fields, client("sentinel", subcommand, "mymaster"))
        return {int(each["port"]): each["flags"] for each in listed}

    state = fields(client("sentinel", "master", "mymaster"))
    assert [fields(each) for each in client("sentinel", "masters")] == [state]
    assert (state["name"], state["ip"], state["port"], state["flags"]) == (
        "mymaster", "127.0.0.1", str(master.port), "master")
    assert state["num-other-sentinels"] == "2"
    assert flags_by_port("replicas") == flags_by_port("slaves") == {s.port: "slave" for s in others}
    assert flags_by_port("sentinels") == {sentinel_port(s): "sentinel" for s in others}

    others[0].kill()
    wait_until(lambda: "s_down" in flags_by_port("replicas")[others[0].port])
    assert named_port(master) == master.port
    assert client("sentinel", "ckquorum", "mymaster").startswith("OK 2 usable Sentinels")
    assert client("info", "sentinel").decode().endswith(
        f"master0:name=mymaster,status=ok,address=127.0.0.1:{master.port},slaves=2,sentinels=3\r\n")
    others[1].kill()
    wait_until(lambda: named_port(master) is None)
    assert error_of(client, "sentinel", "ckquorum", "mymaster").startswith("NOQUORUM 1 usable")
    assert b"status=odown" in client("info")
    assert "o_down" in fields(client("sentinel", "master", "mymaster"))["flags"]


def test_the_port_serves_no_data_and_asks_for_the_password(directory):
    server = Server(f"{directory}/node", free_port(), "--sentinel-name", "orders")
    server.start("--sentinel-port", str(sentinel_port(server))).wait_ready()
    with server.client() as data:
        assert error_of(data, "sentinel", "masters").startswith("ERR unknown command 'sentinel'")
        assert data("config", "set", "requirepass", "secret") == "OK"
    client = Client(sentinel_port(server))
    assert error_of(client, "sentinel", "masters").startswith("NOAUTH")
    assert client("hello", 3, "auth", "default", "secret")[b"mode"] == b"sentinel"
    assert client("role") == [b"sentinel", [b"orders"]]
    assert b"redis_mode:sentinel" in client("info", "server")
    assert client("sentinel", "master", "orders")[b"port"] == str(server.port).encode()
    assert client("sentinel", "get-master-addr-by-name", "mymaster") is None
    assert error_of(client, "sentinel", "master", "other") == "ERR No such master with that name"
    assert error_of(client, "sentinel", "failover", "orders").startswith("ERR unknown subcommand")
    for command in (["get", "k"], ["publish", "+switch-master", "x"], ["eval", "return 1", 0]):
        assert error_of(client, *command).startswith("ERR unknown command")


def test_a_node_with_tls_only_has_tls_on_the_port_and_names_its_tls_port(directory):
    key, certificate = f"{directory}/key.pem", f"{directory}/certificate.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test",
                    "-keyout", key, "-out", certificate], check=True, capture_output=True)
    port = free_port()
    Server(f"{directory}/node", 0, "--tls-port", port, "--sentinel-port", port + 500,
           "--tls-cert-file", certificate, "--tls-key-file", key, "--tls-auth-clients", "no").start()
    ask = ["redis-cli", "--tls", "--cacert", certificate, "-p", str(port + 500),
           "sentinel", "get-master-addr-by-name", "mymaster"]
    wait_until(lambda: subprocess.run(ask, capture_output=True, text=True, check=False).stdout
               == f"127.0.0.1\n{port}\n", 20)


def test_bad_settings_are_refused(directory):
    port = free_port()
    for options, why in ((["--sentinel-port", port], "sentinel-port"),
                         (["--sentinel-name", "my master"], "must be one word")):
        code, _, errors = run_binary("server", "--port", port, "--dir", directory, *options)
        assert code != 0 and why in errors, errors


def test_a_name_may_have_accents_and_a_bad_one_is_found_by_its_line(directory):
    server = Server(f"{directory}/node", free_port(), "--sentinel-name", "voilà")
    server.start("--sentinel-port", str(sentinel_port(server))).wait_ready()
    assert Client(sentinel_port(server))("role")[1] == ["voilà".encode()]
    with open(f"{directory}/k.toml", "w", encoding="utf-8") as file:
        file.write('\n\nsentinel-name = "et voilà"\n')
    code, _, errors = run_binary("server", file.name, "--port", free_port(), "--dir", directory)
    assert code != 0 and "k.toml:3" in errors and "one word" in errors, errors


def test_a_failover_has_the_events_of_a_sentinel(directory):
    cluster = sentinel_cluster(directory)
    old = agreed_master(cluster)
    subscriber = Client(sentinel_port(next(each for each in cluster if each is not old)))
    subscriber("psubscribe", "*")
    old.kill()
    heard = []
    while not heard or not heard[-1].startswith(f"+sdown slave 127.0.0.1:{old.port}"):
        heard.append(b" ".join(subscriber.read()[2:]).decode())
    was, now = (f"mymaster 127.0.0.1 {each.port}" for each in (old, agreed_master(cluster)))
    assert heard[:2] == [f"+sdown master {was}", f"+odown master {was} #quorum 2/2"], heard
    assert heard[-2] == f"+slave slave 127.0.0.1:{old.port} 127.0.0.1 {old.port} @ {now}", heard


if __name__ == "__main__":
    run(globals())
