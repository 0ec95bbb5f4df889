// used-memory.ts loads this module into every thread of an instance. At SIGUSR2, all threads collect garbage, and the main thread
// prints {"event":"memory","bytes":...}: the memory that is still in use. Unlike resident memory, this does not depend on when garbage is
// collected or on free space between allocations, so even a small leak shows.
import { getHeapStatistics } from 'node:v8';
import { BroadcastChannel, isMainThread, threadId } from 'node:worker_threads';
import koffi from 'koffi';

/** Threads send `started` once, and `collected` for each `collect` of the main thread. */
interface Message {
  readonly type: 'started' | 'collect' | 'collected';
  readonly thread: number;
  readonly heapBytes: number;
}

const channel = new BroadcastChannel('memory-probe');
channel.unref();

if (isMainThread) countAtSignal();
else collectWhenAsked();

function countAtSignal(): void {
  const allocatedBytes = mallocCounter();
  const threads = new Set<number>();
  const heaps = new Map<number, number>();
  process.on('worker', (worker) => {
    const thread = worker.threadId;
    worker.on('exit', () => threads.delete(thread));
  });
  listen(({ type, thread, heapBytes }) => {
    if (type === 'started') threads.add(thread);
    if (type !== 'collected') return;
    heaps.set(thread, heapBytes);
    if (heaps.size < threads.size) return;
    const bytes = [...heaps.values()].reduce((sum, each) => sum + each, collect() + allocatedBytes());
    console.log(JSON.stringify({ event: 'memory', bytes }));
  });
  process.on('SIGUSR2', () => {
    heaps.clear();
    send('collect');
  });
}

function collectWhenAsked(): void {
  listen(({ type }) => {
    if (type === 'collect') send('collected', collect());
  });
  send('started');
}

/** Collects the garbage of this thread. @returns the bytes still in use on its heap */
function collect(): number {
  const { gc } = globalThis as unknown as { gc(): void };
  // The first collection lets native objects release others, which the second one frees.
  gc();
  gc();
  return getHeapStatistics().used_heap_size;
}

/** @returns a function that returns the bytes that native code and buffers use, in all threads. Requires glibc 2.33 */
function mallocCounter(): () => number {
  // struct mallinfo2. `uordblks` counts ordinary blocks in use, and `hblkhd` large ones.
  const fields = 'arena ordblks smblks hblks hblkhd usmblks fsmblks uordblks fordblks keepcost'.split(' ');
  const result = koffi.struct('mallinfo2', Object.fromEntries(fields.map((field) => [field, 'size_t'])));
  const mallinfo = koffi.load(null).func('mallinfo2', result, []);
  return () => {
    const { uordblks, hblkhd } = mallinfo();
    return Number(uordblks) + Number(hblkhd);
  };
}

function listen(receive: (message: Message) => void): void {
  channel.onmessage = ({ data }) => receive(data as Message);
}

function send(type: Message['type'], heapBytes = 0): void {
  channel.postMessage({ type, thread: threadId, heapBytes } satisfies Message);
}
