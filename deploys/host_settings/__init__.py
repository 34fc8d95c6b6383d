"""The owner's packages, sysctls, modules, files and mounts (docs/operate/hosts.md).

A machine saves each file and sysctl before the deploy first changes it, and puts it back when it
is no longer declared, unless somebody else has changed it since. Packages and modules stay, because
something may use them.
"""
