"""What is known to be harmless in the logs of Kubernetes and of the container runtime.

The lists follow the sources of Kubernetes 1.36 and containerd 2. What they lack is hidden, so a
new version can make `homelab logs` and a post-mortem less useful, but not less safe.

The patterns are for both Python and `grep -P`.
"""

from __future__ import annotations

import re


def _any(*patterns: str) -> re.Pattern[str]:
    return re.compile("|".join(patterns))


# Source files whose entries are about the node or the program itself, and quote no workload.
# klog prints no folder, so common names such as server.go and controller.go can't be listed.
# reflector.go and cacher.go print whole objects in some entries.
NODE_SOURCES = _any(
    r"run|shared_informer|feature_gate|leaderelection|leaselock|logging|healthz|hooks",
    r"certificate_(manager|store)|bootstrap|transport|tlsconfig|secure_serving|serving",
    r"dynamic_(cafile|serving)_content|authentication|requestheader_controller",
    r"kubelet_(node_status|network|network_linux)|setters|container_manager_linux|swap_util|dns",
    r"eviction_manager|image_gc_manager|nodeshutdown_manager_linux",
    r"options|instance|lease|genericapiserver|storage_(rbac|scheduling)",
    r"controllermanager|node_lifecycle_controller|range_allocator",
)
# The beginnings of such messages in other files, and in the runtime.
NODE_MESSAGES = _any(
    r"Failed to (ensure lease exists|update lease|get node when|start (cAdvisor|ContainerManager))",
    r"failed to (ensure lease exists|update lease)|Failed to initialize internal modules",
    r"Container runtime (network not ready|not ready|sanity check failed|initialized)",
    r"Skipping pod synchronization|(Image|Container) garbage collection failed|Housekeeping took",
    r"Kubelet version|Golang settings|Starting to listen|Failed to listen|Pod CIDR update failed",
    r"(Version|Status|RuntimeConfig|List\w+ with filter) from runtime service failed",
    r"Connect remote runtime service failed|(PullImage|ImageFsInfo) from image service failed",
    r"Failed to watch|Warning: watch ended with error|failed to list \*v1|Caches populated",
    r"cacher \(\S+\): unexpected ListAndWatch error|Loaded \d+ \w+ admission controller",
    r"Unable to register mirror pod|No need to create a mirror pod",
    r"starting containerd|containerd successfully booted|(skip )?loading plugin|serving\.\.\.",
    r"failed to load (plugin|cni during init)|failed to reload cni configuration",
    r"Failure unmarshaling TOML|Ignoring unknown key in TOML|Configuration migrated from version",
    r"Start (cni network conf syncer|event monitor|recovering state|streaming server)",
    r"Start (subscribing containerd event|stats collector)|Stop CRI service",
    r"No cni config template is specified|(Pull|Remove)Image |Pulled image|Starting CRI-O",
    r"(Version|Status|ImageFsInfo|ListPodSandbox|ListContainerStats) failed",
)
# Why containerd has exited, and the flags that a program does not accept. They have no header.
NODE_LINES = _any(
    r"containerd: ",
    r'Error: (unknown flag: --|invalid argument ".*" for "--)',
    r"Flag --[\w-]+ has been deprecated",
)
CRASH = r"(panic|fatal error): (runtime error|concurrent map|out of memory)"
# The message of a structured entry is a constant by Kubernetes' rules. The few that are built at
# run time have a colon or quotes before the variable part.
# https://github.com/kubernetes/community/blob/master/contributors/devel/sig-instrumentation/migration-to-structured-logging.md
CONSTANT = re.compile(r'"(Eviction manager: )?[A-Za-z][\w ,.;()/\'-]*"')

# Fields that name something or count something, if their value is a single word.
FIELDS = _any(
    r"pod(UID|Name|SandboxID)?|container(Name|ID)?|(container_|sandbox)?(id|ID)|volumeName|image",
    r"node(Name)?|namespace|logger|controller|kind|resource|type|runtime|method|verb",
    r"reason|probe(Type|Result)|exitCode|gracePeriod|duration|timeout|timeElapsed|version",
    r"cgroupDriver|policy|service|configmap|lease|podStart(SLOd|E2ED)uration",
)
VALUE = re.compile(r'"?[\w./:@+-]*"?')

_NAME = r"[a-z0-9][a-z0-9.-]{0,252}"
_Q = r'\\*"'  # a quote, in a string that may itself be quoted
# What stays of any other text. No pattern may match a word that somebody chose as a password.
PHRASES = _any(
    # Kubernetes' reasons: pkg/kubelet/container/sync_result.go, images/types.go, events/event.go
    r"CrashLoopBackOff|ImagePullBackOff|ErrImage(Never)?Pull|InvalidImageName|OOMKilled",
    r"(CreateContainer(Config)?|(Run|Kill)(Init)?Container|(Create|Kill)PodSandbox)Error",
    r"(PreCreate|PreStart|PostStart)HookError|Failed(PostStart|PreStop)Hook|NetworkPluginNotReady",
    r"code = (Unknown|NotFound|DeadlineExceeded|Unavailable|Canceled|FailedPrecondition)",
    # causes
    r"connection (refused|reset by peer)|no route to host|network is (unreachable|not ready)",
    r"i/o timeout|context (deadline exceeded|canceled)|TLS handshake timeout|no such host",
    r"no space left on device|read-only file system|input/output error|too many open files",
    r"permission denied|operation not permitted|no such file or directory|exec format error",
    r"cannot allocate memory|device or resource busy|resource temporarily unavailable",
    r"executable file not found|not found|not registered|already exists|is forbidden|is invalid",
    r"certificate (signed by unknown authority|has expired)|cni plugin not initialized",
    r"failed to (setup|destroy) network for sandbox|no IP addresses available",
    r"OCI runtime (create|start|exec) failed|unable to start container process",
    r"failed to pull and unpack image|exited with \d{1,3}\b|command timed out",
    r"the object has been modified|failed calling webhook|denied the request|exceeded quota",
    r"etcdserver: (request timed out|leader changed|no leader|mvcc: database space exceeded)",
    r"Handler timeout|because it is being terminated|Server rejected event|Unable to write event",
    r"(Mount|Unmount|Attach)Volume\.(SetUp|TearDown|MountDevice|Attach) (failed|succeeded)",
    r"operationExecutor\.(VerifyControllerAttached|Mount|Unmount)Volume started|Volume detached",
    # pods and containers. Redactor replaces an ID by a number.
    rf"start failed in pod {_NAME}_{_NAME}\([0-9a-f-]{{32,36}}\)",
    rf"failed to {_Q}(Start|Kill)Container{_Q} for {_Q}{_NAME}{_Q} with",
    rf"(?<=\")[0-9a-f]{{64}}(?={_Q})|(?<= )[0-9a-f]{{64}}\b",
    # the runtime's messages: internal/cri/instrument/instrumented_service.go in containerd
    rf"^RunPodSandbox for name:{_Q}{_NAME}{_Q} +uid:{_Q}[0-9a-f-]+{_Q} +namespace:{_Q}{_NAME}{_Q}",
    rf"^RunPodSandbox for &PodSandboxMetadata.Name:{_NAME},Uid:[0-9a-f-]+,Namespace:{_NAME}",
    r"^((Start|Stop|Remove)Container|(Stop|Remove)PodSandbox|Exec(Sync)?|ContainerStatus) for",
    rf"(?<= )for (container )?name:{_Q}{_NAME}{_Q}",
    r"^CreateContainer within sandbox|returns (successfully|(sandbox|container) id)",
    r'(?<=" )failed(, error)?$|^(Stop|Kill) container|^TearDown network for sandbox',
    r"^(received (sandbox )?container exit|Task(Exit|OOM)) event|exit_status:\d{1,3}\b",
    r"^((cleaning up after )?shim disconnected|cleaning up dead shim|connecting to shim)",
    r"^Container to stop|^container event discarded",
    r"^(Creat|Start|Stopp|Remov)(ing|ed) (container|pod sandbox)|^(Running|Ran) pod sandbox",
    # a crash
    rf"^{CRASH}|nil pointer dereference",
    r"^goroutine \d+ \[running\]|(?<!\S)(k8s\.io|github\.com/containerd)/[\w./@-]+\.go:\d+",
)
