"""Hides an installed python3-hiredis from the scripts of this folder, so that redis-py always uses
its own parser. Debian's hiredis 1.0 cannot read replies nested as deeply as that of COMMAND DOCS.
The C library itself is tested in ../hiredis."""

raise ImportError("the compatibility scripts use the parser of redis-py")
