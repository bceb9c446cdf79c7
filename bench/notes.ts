/** What the numbers do not say by themselves: where missed ones go. Taken by hand from profiles; date and commit are in git. */
export const notes = `## Where it goes

**Creates and status patches** are measured on two cores that also run the client. One
event loop does them: on the AMD EPYC a create takes 245 µs of it, a status patch 335, HTTP/2 is 22 of them and the registry half.
Under a client in Go, calls of the kernel are 8 % of the event loop's processor time and messages to the database's thread
1 %; no function of the rest has more than 2 %. That client itself takes nine tenths of what the event loop does, on the same two
cores and whoever answers. The first 2,000 pods of a fresh server cost the event loop 1.4 times as much as later ones, and V8's
compilers, on threads of their own, more than twice as much. What decodes a list is the client's own work, too, and is told apart.

**A neighbour that asks one thing at a time** waits for what the loop is doing when its request comes: mostly 64 KiB of a list through
TLS, 0.1 to 0.3 ms. One in a hundred meets what is not cut: a body of 900 KB that is decoded, or written as stored text and copied into the
commit (1 to 3 ms each), the keys of a list of thousands, or a collection of garbage (3 to 5 ms, some each second). The load runs only while
nobody else wants the processor, as clients on other machines would; what sharing the machine still costs is measured beside it, by round
trips to a process that is busy as long as a get takes alone. Whoever needs more than that has a process of its own (dedicated),
whose gets stand beside. Sixteen at a time, as the other numbers of a server are taken, wait for each other more than for the neighbour.

**Nine tenants beside a greedy one** wait for turns of the event loop: a pod comes to run in some ten of them. While they are active, the
greedy one's requests, its controllers and the syncer's work for it share one slice of each turn. Nobody is charged for what an embedded
host does with the pods, and host, nodes and manager are one process there. \`bench/guard.ts\` counts what is written while one pod of a
quiet tenant comes to run.

**Pods on a real control plane**: it is busy all the time, as straight pods keep it, while the manager waits for it half of the time. It has
the same requests for each, of pods that are twice as large: annotations by which they are known, variables that lead to the tenant's own API
server, and the managed fields of these and of what the tenant's admission has added. That is most of what is missing of the pods/s, and
how long the last ones of a burst wait follows from it: the floor, the same pods without any syncer, misses both goals as well.

**A dedicated process** has 45 MiB of pages of the Node program itself (shared by all such processes of a machine; a bare Node has 37), and
3 MiB are the text of the program. It has neither a thread for its database nor optimizing compilers before there is a load: they are 10 MiB
each. Most of its start is that of Node, the program's modules and code that runs for the first time: the process that waits has done that.
What is left are its database, keys and certificates, and the syncer's twenty watches on one connection.

**A virtual cluster that nobody has used** is 8 small writes, 12 KB, and some 44 KB of memory, host and history included. Its
first use is 12 more writes and some 280 KB, which stay. \`node --expose-gc --no-opt bench/guard.ts\` counts that, whatever else the
machine does. Who makes one alone waits for five commits in a row, and then for two TLS contexts and a handshake. Of 1,000 made at
once a sixth of the time is their status, a sixth their keys and certificates, a tenth the finalizer. At rest they write nothing:
what is left is the host's ten commits a minute for Leases, which it has without them, too.

**Memory after deleting and creating 1,000 again** is what JavaScript and its buffers hold after a collection, without what goes by
itself: history of the last five minutes, and events, which the host keeps for an hour. The second time it is 3 to 4 MiB more, because
what is kept with a bound fills up: memory for large commits, the ids of the last 1,000 deleted states, the last 4,096 texts of
events. From the fourth time on nothing is added. Resident memory grows by 15 MiB the second time, most of them pages that the
allocator keeps for the next one.

**Pods behind walls** were started while other work kept both cores busy, so that they took seconds: these times are to be compared with each
other only, and differences between \`trusted\`, \`shared\` and \`dedicated\`, which run alike, are chance. What a wall itself adds is the
processor time of a pod's way. gVisor ran on its platform ptrace, which needs nothing of the machine and makes system calls dear.

**Processor time of a pod** on a real control plane, ours alone: what is written into the virtual cluster is a quarter of it (status
12 %, two events 7.5 %, binding 3 %), translating and creating the host's pod 10 %, messages to the database's thread 6 %, sockets 5 %.
What the host tells is 12 %: each pod comes three times and once as an answer, and is decoded as a whole.
V8's own threads take nearly three times as much for a pod in the first 2,000 of a young process as later.
`
