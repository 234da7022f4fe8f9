/**
 * The least that a Node.js process must do as one of three nodes: pass Synod's messages over mutual TLS, and sync each put
 * once. It has no protocol, database, checks or records, and node 0 always leads. It speaks just enough HTTP/2 for the
 * `sparse` workload of etcd's Go client, and relies on small messages arriving whole.
 */
import { constants, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { connect, createServer, type TLSSocket } from 'node:tls';

const [folder, index, ...ports] = process.argv.slice(2);
const self = Number(index);
const read = (name: string) => readFileSync(`${folder}/${name}`);
const tls = { ca: read('ca.pem'), cert: read('node.pem'), key: read('node.key'), requestCert: true, noDelay: true };

const HEARTBEAT_MS = 100;
const MESSAGE_BYTES = 320;
const BLOCK = Buffer.alloc(4096, 1);
const kinds = { heartbeat: 1, reply: 2, forward: 3, accept: 4, accepted: 5, decided: 6 };
const others = [0, 1, 2].filter((other) => other !== self);
const links: TLSSocket[] = [];
const waiting: ((slot: number) => void)[] = [];
const watchers: ((slot: number) => void)[] = [];
let [proposed, decided] = [0, 0];

writeFileSync(`${folder}/log-${self}`, BLOCK, { flush: true });
const log = openSync(`${folder}/log-${self}`, constants.O_RDWR | constants.O_DSYNC);
const sync = () => writeSync(log, BLOCK, 0, BLOCK.length, 0);

function send(to: number, slot: number, ...sent: number[]): void {
  const bytes = Buffer.allocUnsafe(MESSAGE_BYTES * sent.length);
  sent.forEach((kind, at) => bytes.writeUInt32LE((slot << 8) | (self << 4) | kind, at * MESSAGE_BYTES));
  links[to]?.write(bytes);
}

function propose(): void {
  proposed += 1;
  for (const other of others) send(other, proposed, kinds.accept);
  sync();
}

function decide(slot: number): void {
  decided = slot;
  waiting.shift()?.(slot);
  for (const watcher of watchers) watcher(slot);
}

function onMessage(word: number): void {
  const [slot, from, kind] = [word >> 8, (word >> 4) & 15, word & 15];
  if (kind === kinds.heartbeat && from === 0) {
    send(0, 0, kinds.reply, kinds.heartbeat);
    send(3 - self, 0, kinds.heartbeat);
  } else if (kind === kinds.heartbeat) send(from, 0, kinds.reply);
  else if (kind === kinds.forward) propose();
  else if (kind === kinds.decided) decide(slot);
  else if (kind === kinds.accept) {
    sync();
    send(0, slot, kinds.accepted);
  } else if (kind === kinds.accepted && slot > decided) {
    for (const other of others) send(other, slot, kinds.decided);
    decide(slot);
  }
}

function link(to: number): void {
  const socket = connect({ ...tls, host: '127.0.0.1', port: Number(ports[2 * to]) }, () => (links[to] = socket));
  socket.setNoDelay(true).on('error', () => setTimeout(link, HEARTBEAT_MS, to));
}

const varint = (value: number): number[] => (value < 128 ? [value] : [(value & 127) | 128, ...varint(value >> 7)]);
const nested = (tag: number, bytes: number[]) => [tag, bytes.length, ...bytes];
const responseHeader = (slot: number) => nested(10, [16, self + 1, 24, ...varint(slot)]);
const text = (word: string) => [word.length, ...Buffer.from(word)];
const HEADERS = [0x88, 0, ...text('content-type'), ...text('application/grpc')];
const TRAILERS = [0, ...text('grpc-status'), ...text('0')];
const PREFACE_BYTES = 24;
const MIN_PUT_BYTES = 256;

function frame([type, flags, stream]: [number, number, number], payload: readonly number[]): number[] {
  return [0, 0, payload.length, type, flags, 0, 0, stream >> 8, stream & 255, ...payload];
}

function serveClient(socket: TLSSocket): void {
  const write = (...frames: number[][]) => socket.write(Buffer.from(frames.flat()));
  const data = (stream: number, body: number[]) => frame([0, 0, stream], [0, 0, 0, 0, body.length, ...body]);
  const begin = (stream: number) => frame([1, 4, stream], HEADERS);
  const answer = (stream: number, body: number[]) =>
    write(begin(stream), data(stream, body), frame([1, 5, stream], TRAILERS));
  const onRequest = (stream: number, { bytes, isLast }: { bytes: number; isLast: boolean }) => {
    // A status, or a read with which the client tests its connection.
    if (isLast && bytes < MIN_PUT_BYTES) return answer(stream, [...responseHeader(decided), 32, 1]);
    if (!isLast) {
      const event = (slot: number) => nested(90, nested(18, [24, ...varint(slot)]));
      watchers.push((slot) => socket.writable && write(data(stream, [...responseHeader(slot), ...event(slot)])));
      return write(begin(stream), data(stream, [...responseHeader(decided), 24, 1]));
    }
    waiting.push((slot) => answer(stream, responseHeader(slot)));
    return self === 0 ? propose() : send(0, 0, kinds.forward);
  };
  let at = PREFACE_BYTES;
  write(frame([4, 0, 0], []), frame([8, 0, 0], [64, 0, 0, 0]));
  socket.on('error', () => undefined);
  socket.on('data', (chunk: Buffer) => {
    for (; at < chunk.length; at += 9 + chunk.readUIntBE(at, 3)) {
      const [bytes, type, flags] = [chunk.readUIntBE(at, 3), chunk[at + 3], chunk[at + 4]];
      if (type === 0 && bytes > 0) onRequest(chunk.readUInt32BE(at + 5), { bytes, isLast: flags === 1 });
      else if (type === 4 && flags === 0) write(frame([4, 1, 0], []));
      else if (type === 6 && flags === 0) write(frame([6, 1, 0], [...chunk.subarray(at + 9, at + 17)]));
    }
    at = 0;
  });
}

createServer(tls, (socket) =>
  socket.on('data', (chunk: Buffer) => {
    for (let at = 0; at < chunk.length; at += MESSAGE_BYTES) onMessage(chunk.readUInt32LE(at));
  }),
).listen(Number(ports[2 * self]), '127.0.0.1');
createServer({ ...tls, ALPNProtocols: ['h2'] }, serveClient).listen(Number(ports[2 * self + 1]), '127.0.0.1');
others.forEach(link);
if (self === 0) setInterval(() => others.forEach((other) => send(other, 0, kinds.heartbeat)), HEARTBEAT_MS);
