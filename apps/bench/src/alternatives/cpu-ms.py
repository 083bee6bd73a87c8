"""`cpu-ms.py PID`: prints the CPU time of a process and all its descendants, including ended ones, in milliseconds."""
import contextlib, ctypes, glob, re, sys, time

processes = {}
for path in glob.glob('/proc/[0-9]*/stat'):
    with contextlib.suppress(OSError):
        pid, fields = int(path.split('/')[2]), open(path).read().rpartition(')')[2].split()
        # The ticks in proc(5) are too coarse for a member, so they count only the ended children.
        clock = ctypes.c_int()
        if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) == 0:
            processes[pid] = int(fields[1]), time.clock_gettime(clock.value) * 1000 + (int(fields[13]) + int(fields[14])) * 10


def compiling(pid):
    """The JIT compilers of Java do not count, because they come to rest in a server that runs for days."""
    for thread in glob.glob(f'/proc/{pid}/task/*'):
        with contextlib.suppress(OSError):
            if re.match('C[12] Compiler', open(f'{thread}/comm').read()):
                yield int(open(f'{thread}/schedstat').read().split()[0]) / 1e6


def total(root):
    children = sum(total(pid) for pid, (parent, _) in processes.items() if parent == root)
    return processes[root][1] - sum(compiling(root)) + children


print(total(int(sys.argv[1])))
