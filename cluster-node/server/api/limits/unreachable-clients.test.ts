import { beforeEach, expect, it } from 'vitest';
import { CallRhythms } from '../../../monitoring/metrics/clients/call-rhythms.ts';
import { clientKey } from '../../../shared/contract/clients/client-calls.ts';
import { KEEP_ALIVE } from './dead-connections.ts';
import { UnreachableClientDetector } from './unreachable-clients.ts';

/** A client and its connection. The kernel counts unanswered probes only once it has been asked to send them. */
class App {
  state: 'calling' | 'idle' | 'cutOff' | 'closed' = 'calling';
  readonly who;
  readonly socket;
  readonly keepAlives: object[] = [];
  readonly #host: number;

  constructor(certificate: string, host: number) {
    const client = { address: `10.0.0.${host}`, certificate, user: null };
    this.#host = host;
    this.who = { key: clientKey(client), client };
    this.socket = {
      localPort: 2379,
      remoteAddress: client.address,
      remotePort: apps.push(this),
      bytesRead: 0,
      errored: null as Error | null,
      setKeepAlive: (options: object) => this.keepAlives.push(options),
    };
  }

  get row(): string {
    const probes = this.state === 'cutOff' && this.keepAlives.length > 0 ? 2 : 0;
    const remote = `0${this.#host}00000A:000${this.socket.remotePort}`;
    return ` 1: 0100007F:094B ${remote} 01 00000000:00000000 02:000003A1 00000000  1000 ${probes} 4711 2\n`;
  }
}

let apps: App[];
let nowMs: number;
let tableReads: number;
let rhythms: CallRhythms;
let detector: UnreachableClientDetector;
beforeEach(() => {
  [apps, nowMs, tableReads, rhythms] = [[], 0, 0, new CallRhythms()];
  const connections = () => apps.filter(({ state }) => state !== 'closed');
  const readTcpTables = () => {
    tableReads += 1;
    const rows = connections().map(({ row }) => row);
    return Promise.resolve(rows.join(''));
  };
  detector = new UnreachableClientDetector({ rhythms, connections, readTcpTables });
});

/** Returns the names that are reported at any time. */
async function run(seconds: number): Promise<string[]> {
  const names = new Set<string>();
  for (let second = 0; second < seconds; second++) {
    nowMs += 1000;
    for (const { who, socket } of apps.filter(({ state }) => state === 'calling')) {
      rhythms.add(who, nowMs);
      socket.bytesRead += 1;
    }
    await detector.poll(nowMs);
    for (const { names: client } of detector.read()) names.add(client?.certificate ?? '');
  }
  return [...names].sort();
}

/** Each app calls for a while from its host, and then changes its state. */
async function change(...all: (readonly [name: string, host: number, state: App['state']])[]): Promise<void> {
  const made = all.map(([name, host, state]) => [new App(name, host), state] as const);
  await run(30);
  for (const [app, state] of made) app.state = state;
}

it('steady clients that are cut off are reported within 10 s, until they call again', async () => {
  await change(['shop', 1, 'cutOff'], ['billing', 1, 'cutOff']);
  expect(await run(10)).toEqual(['billing', 'shop']);
  expect(apps.map(({ keepAlives }) => keepAlives.at(-1))).toEqual([KEEP_ALIVE, KEEP_ALIVE]);
  for (const app of apps) app.state = 'calling';
  await run(3);
  expect(await run(60)).toEqual([]);
});

it('clients that are cut off are reported although one connection from their host still works', async () => {
  await change(['shop', 1, 'cutOff'], ['billing', 1, 'cutOff'], ['portal', 1, 'calling']);
  expect(await run(10)).toEqual(['billing', 'shop']);
});

it('a client that is cut off stays reported after the kernel has given up its connection', async () => {
  await change(['shop', 1, 'cutOff']);
  await run(900);
  for (const app of apps) {
    app.state = 'closed';
    app.socket.errored = Object.assign(new Error('read ETIMEDOUT'), { code: 'ETIMEDOUT' });
  }
  await run(10);
  expect(await run(1)).toEqual(['shop']);
});

it.each([
  ['clients become idle', 'idle', 'idle', 1],
  ['clients close their connections', 'closed', 'closed', 0],
  ['one host is switched off while another keeps calling', 'cutOff', 'calling', 1],
  ['one host is switched off while another is idle', 'cutOff', 'idle', 1],
  ['clients keep calling', 'calling', 'calling', 0],
] as const)('no client is reported, and the TCP table is read once at most, if %s', async (_, first, second, reads) => {
  await change(['shop', 1, first], ['billing', 1, first], ['portal', 2, second]);
  expect(await run(300)).toEqual([]);
  expect(tableReads).toBe(reads);
});

it('a client that never called steadily is not reported when its host disappears', async () => {
  const laptop = new App('laptop', 1);
  await run(3);
  laptop.state = 'cutOff';
  expect(await run(300)).toEqual([]);
});

it('an idle connection that is cut off gets extra probes only once, however often another client pauses', async () => {
  const [watcher, job] = [new App('watcher', 1), new App('job', 2)];
  watcher.state = 'cutOff';
  for (let round = 0; round < 10; round++) {
    job.state = 'calling';
    await run(10);
    job.state = 'idle';
    await run(10);
  }
  expect(watcher.keepAlives.filter((options) => options !== KEEP_ALIVE)).toHaveLength(1);
});

it('a client that has called again after a cut gets extra probes at the next cut', async () => {
  const shop = new App('shop', 1);
  for (let round = 0; round < 2; round++) {
    shop.state = 'calling';
    await run(30);
    shop.state = 'cutOff';
    await run(10);
  }
  expect(shop.keepAlives.filter((options) => options !== KEEP_ALIVE)).toHaveLength(2);
});
