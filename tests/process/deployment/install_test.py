"""What `make install` puts below a prefix works there: the program, its settings, the manual page,
the completion, the service."""

import os
import re
import shutil
import signal
import socket
import subprocess

from kindred import BINARY, Server, free_port, run, wait_until

BUILD = os.path.dirname(BINARY)
SCRIPT = os.path.join(os.path.dirname(__file__), "../../..", "packaging", "install.sh")


def install(what, prefix, destdir="", folder="."):
    return subprocess.run([os.path.abspath(SCRIPT), what, BUILD, prefix, destdir], cwd=folder,
                          check=True, capture_output=True, text=True).stdout


def files_below(folder):
    return sorted(os.path.relpath(os.path.join(at, name), folder)
                  for at, _, names in os.walk(folder) for name in names)


class Installed(Server):
    """A node of an installed program, with the installed settings, started from another folder."""

    def __init__(self, prefix, port, log):
        super().__init__(os.path.join(prefix, "var/lib/kindred"), port)
        self.prefix, self.log = prefix, log

    def command(self, *more):
        return ["env", "--chdir=/", os.path.join(self.prefix, "bin/kindred"), "server", "--config",
                os.path.join(self.prefix, "etc/kindred/kindred.toml"), "--port", str(self.port),
                *more]


def test_it_runs_below_any_prefix_and_again_after_another_installation(directory):
    prefix = os.path.join(directory, "my programs")
    install("install", "my programs", folder=directory)
    server = Installed(prefix, free_port(), os.path.join(directory, "node.log"))
    with server.start().wait_ready().client() as client:
        client("set", "k", "v")
        client("config", "set", "maxclients", "77")
        client("config", "rewrite")
    server.kill()
    install("install", prefix)
    with server.start().wait_ready().client() as client:
        assert client("get", "k") == b"v"
        assert client("config", "get", "maxclients") == [b"maxclients", b"77"]
    server.kill()

    shutil.rmtree(os.path.join(prefix, "var"))
    install("uninstall", prefix)
    assert files_below(prefix) == ["etc/kindred/kindred.toml"]


def test_destdir_goes_before_the_places_that_files_name(directory):
    install("install", "/usr", os.path.join(directory, "stage"))
    assert files_below(os.path.join(directory, "stage")) == [
        "etc/kindred/kindred.toml", "usr/bin/kindred",
        "usr/lib/systemd/system/kindred-backup.service",
        "usr/lib/systemd/system/kindred-backup.timer", "usr/lib/systemd/system/kindred.service",
        "usr/lib/sysusers.d/kindred.conf", "usr/share/bash-completion/completions/kindred",
        "usr/share/doc/kindred/copyright", "usr/share/man/man1/kindred.1.gz"]
    with open(os.path.join(directory, "stage/etc/kindred/kindred.toml")) as settings:
        assert '\ndir = "/var/lib/kindred"\n' in settings.read()
    with open(os.path.join(directory, "stage/usr/lib/systemd/system/kindred.service")) as unit:
        assert re.search('^ExecStart="/usr/bin/kindred" server --config '
                         '"/etc/kindred/kindred.toml"$', unit.read(), re.MULTILINE)


def test_the_manual_page_is_well_formed(directory):
    install("install", directory)
    page = os.path.join(directory, "share/man/man1/kindred.1.gz")
    checked = subprocess.run(["mandoc", "-Tlint", "-Wwarning", page], capture_output=True,
                             text=True, check=False)
    assert (checked.returncode, checked.stdout) == (0, ""), checked.stdout
    shown = subprocess.run(["mandoc", "-Tascii", page], capture_output=True, text=True,
                           check=True).stdout
    shown = re.sub(".\b", "", shown)
    assert "--appendfsync always|everysec|no" in shown
    assert "kindred status HOST:PORT" in shown


def test_the_copyright_file_has_the_notices_of_the_code_that_is_compiled_in(directory):
    install("install", directory)
    with open(os.path.join(directory, "share/doc/kindred/copyright"), encoding="utf-8") as file:
        text = file.read()
    assert text.startswith("Format: ") and text.count("Format: ") == 1
    for notice in ("Chart.js Contributors", "Niels Lohmann", "University of Cincinnati",
                   "Permission is hereby granted", "Redistribution and use"):
        assert notice in text, notice
    assert "Files: *" not in text, "that would put Kindred under the licence of a library"


def completions(script, *words):
    """What bash offers for the last of `words`."""
    shown = subprocess.run(
        ["bash", "-c", 'source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _kindred; '
         'printf "%s\\n" "${COMPREPLY[@]}"', "-", script, *words],
        capture_output=True, text=True, check=True)
    assert not shown.stderr, shown.stderr
    return shown.stdout.split()


def test_bash_completes_commands_options_values_and_files(directory):
    install("install", directory)
    script = os.path.join(directory, "share/bash-completion/completions/kindred")
    assert completions(script, "kindred", "s") == ["server", "status", "salvage"]
    assert completions(script, "kindred", "server", "--appendf") == ["--appendfsync"]
    assert completions(script, "kindred", "server", "--appendfsync", "") == [
        "always", "everysec", "no"]
    assert completions(script, "kindred", "server", "--appendfsync", "=", "e") == ["everysec"]
    assert completions(script, "kindred", "local", "--appendfsync", "=") == [
        "always", "everysec", "no"]
    assert completions(script, "kindred", "server", "--config", f"{directory}/share/b") == [
        f"{directory}/share/bash-completion"]
    assert completions(script, "kindred", "server", "--port", "") == []


def test_systemd_hears_when_clients_are_served(directory):
    place = os.path.join(directory, "notify")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(place)
        manager.settimeout(20)
        server = Server(os.path.join(directory, "node"), free_port())
        os.environ["NOTIFY_SOCKET"] = place
        try:
            server.start()
        finally:
            del os.environ["NOTIFY_SOCKET"]
        assert manager.recv(100) == b"READY=1"
        wait_until(server.answers, 1.0, "it answers at once")
        server.signal(signal.SIGTERM)
        assert server.process.wait(10) == 0


run(globals())
