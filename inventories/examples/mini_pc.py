"""One mini PC, with volumes and backups on a NAS, and a tunnel instead of open ports."""

from homelab.site import Api, Backup, Host, Kubernetes, Machine, Network, Nic, Platform, Site, hosts

_site = Site(
    name="homelab",
    machines=(
        Machine(
            name="mini",
            address="192.168.10.11",
            roles=("control_plane", "worker"),
            ssh_user="homelab",
            nics=(Nic(mac="0c:c4:7a:10:00:11", bond=None),),
        ),
    ),
    allow_no_ha=True,  # the applications are down while this machine is
    network=Network(
        subnet="192.168.10.0/24",
        gateway="192.168.10.1",
        dns=("192.168.10.1",),
        load_balancer_range="192.168.10.200-192.168.10.239",
        dhcp_range="192.168.10.100-192.168.10.199",
    ),
    api=Api(name="api.homelab.home.arpa", vip="192.168.10.10"),
    kubernetes=Kubernetes(version="1.36.8", kube_proxy=False),
    host=Host(packages=("nfs-common",)),  # for NFS volumes: docs/operate/hosts.md
    # The NAS's account: docs/recover/backup.md. NFS volumes need a backup of their own.
    backup=Backup(
        repository="sftp:backup@192.168.10.4:/srv/homelab",
        ssh_key="~/.ssh/backup",  # create it first: ssh-keygen -t ed25519 -N "" -f ~/.ssh/backup
        volumes=True,
    ),
    # The tunnel needs no `ingress`. Uncomment cloudflared and external-dns in this repository's
    # kustomization.yaml: docs/applications/tunnels.md
    platform=Platform(
        repository="git@github.com:me/homelab.git",
        deploy_key="~/.ssh/deploy-key",
    ),
)

control_plane = hosts(_site, __file__, "control_plane")
worker = hosts(_site, __file__, "worker")
balancer = hosts(_site, __file__, "balancer")
