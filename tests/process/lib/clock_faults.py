"""Servers whose wall clock a test sets as it likes, also while they run: a library between the
server and the machine's clock, built from clock_faults.c."""

import os
import subprocess

from kindred import Cluster, Server


class ServerWithClock(Server):
    """`ahead(seconds)` sets its clock, by the machine's."""

    def __init__(self, directory, port, *options):
        super().__init__(directory, port, *options)
        self.library = os.path.join(os.path.dirname(directory), "clock_faults.so")
        self.clock = directory + ".clock"
        if not os.path.exists(self.library):
            source = os.path.join(os.path.dirname(os.path.abspath(__file__)), "clock_faults.c")
            subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-o", self.library, source],
                           check=True)

    def ahead(self, seconds):
        with open(self.clock + ".new", "w") as file:
            file.write(f"{int(seconds * 1000)}\n")
        os.rename(self.clock + ".new", self.clock)

    def command(self, *more):
        # AddressSanitizer otherwise refuses to start with a library that is loaded before its own.
        asan = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
        return ["env", f"LD_PRELOAD={self.library}", f"KINDRED_CLOCK={self.clock}",
                f"ASAN_OPTIONS={asan}", *super().command(*more)]


class ClusterWithClocks(Cluster):
    def __init__(self, directory, nodes=3, options=()):
        super().__init__(directory, nodes, options)
        self.servers = [ServerWithClock(server.directory, server.port, *options)
                        for server in self.servers]
