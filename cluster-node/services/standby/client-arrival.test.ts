/** Three nodes of a standby wait for the first client after their promotion. */
import { beforeEach, expect, it } from 'vitest';
import { NEW_STANDBY } from '../../kv/admin/standby-state.ts';
import { ClientArrival, type ClientArrivalDeps } from './client-arrival.ts';

class Node {
  arrival: ClientArrival;
  isAway = false;
  usedAtMs: number | null = null;
  #stored: ReturnType<ClientArrivalDeps['file']['readSync']> = null;

  constructor() {
    this.arrival = this.#start();
  }

  restart(): void {
    this.usedAtMs = null;
    this.arrival = this.#start();
  }

  #start(): ClientArrival {
    return new ClientArrival({
      admin: () => ({ standby: NEW_STANDBY, isClosed }),
      usedMsAgo: () => (this.usedAtMs === null ? null : nowMs - this.usedAtMs),
      file: { readSync: () => this.#stored, write: async (stored) => void (this.#stored = stored) },
      tellPeers: (note) => {
        for (const peer of nodes) if (peer !== this && !peer.isAway && !this.isAway) peer.arrival.hear(note);
      },
      clock: { nowMs: () => nowMs, nowUnixMs: () => nowMs + 1e12 },
    });
  }
}

let nowMs: number;
let isClosed: boolean;
let nodes: [Node, Node, Node];

beforeEach(() => {
  [nowMs, isClosed] = [0, true];
  nodes = [new Node(), new Node(), new Node()];
});

/** Returns how long each node has waited, in seconds. */
function pass(seconds: number) {
  for (let second = 0; second < seconds; second++) {
    nowMs += 1000;
    for (const { arrival } of nodes) arrival.check();
  }
  return nodes.map(({ arrival }) => arrival.awaitedMs()).map((ms) => (ms === undefined ? null : ms / 1000));
}

function promote(): void {
  isClosed = false;
  pass(1);
}

it("after a standby cluster's promotion, all its nodes wait for the old cluster's clients to arrive, until one node serves a client", () => {
  nodes[0].arrival.expectClients(true);
  expect(pass(60)).toEqual([null, null, null]);
  promote();
  expect(pass(30)).toEqual([30, 30, 30]);
  nodes[2].usedAtMs = nowMs;
  expect(pass(1)).toEqual([null, null, null]);
});

it('no node of a promoted standby waits for clients that had already left the source cluster, even a node that missed their leaving', () => {
  nodes[0].arrival.expectClients(true);
  nodes[2].isAway = true;
  nodes[1].arrival.expectClients(false);
  promote();
  nodes[2].isAway = false;
  expect(pass(2)).toEqual([null, null, null]);
});

it("a standby's node that was away learns from its peers that the source cluster's clients are expected, and later that one has arrived", () => {
  nodes[2].isAway = true;
  nodes[0].arrival.expectClients(true);
  nodes[2].isAway = false;
  pass(2);
  promote();
  nodes[2].isAway = true;
  nodes[0].usedAtMs = nowMs;
  expect(pass(5)).toEqual([null, null, 5]);
  nodes[2].isAway = false;
  expect(pass(2)).toEqual([null, null, null]);
});

it('restarting all nodes of a promoted standby neither ends their wait for the first client, nor begins it again after one has arrived', () => {
  nodes[0].arrival.expectClients(true);
  for (const node of nodes) node.restart();
  promote();
  pass(20);
  for (const node of nodes) node.restart();
  expect(pass(10)).toEqual([30, 30, 30]);
  nodes[1].usedAtMs = nowMs;
  pass(1);
  for (const node of nodes) node.restart();
  nodes[0].arrival.expectClients(true);
  expect(pass(5)).toEqual([null, null, null]);
});

it("a call that a standby cluster answered before its promotion does not count as the first client's arrival after it", () => {
  nodes[0].arrival.expectClients(true);
  nodes[0].usedAtMs = nowMs;
  pass(1);
  promote();
  expect(pass(3)).toEqual([3, 3, 3]);
});
