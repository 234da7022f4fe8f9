/** Acceptors may hold a lot of accepted but undecided data: up to 64 MiB in production. */
import { describe, expect, it } from 'vitest';
import { MORE_PROMISE_PAGES_MARKER, type PromiseMessage } from '../shared/contract/cluster/peer.ts';
import { DiskCluster } from '../programs/simulator/under-test/disk-cluster.ts';
import { ELECTION_TIMEOUT_MS, HEARTBEAT_MS } from '../programs/simulator/under-test/stepped-cluster.ts';

/** The first one holds the barrier. */
const SLOTS = 90;
const VALUE = 'x'.repeat(99);

/** All three accepted everything, and nobody decided anything: the leader never heard of it. Then it is gone. */
function backlog(): { cluster: DiskCluster; gone: number; others: [number, number] } {
  const cluster = new DiskCluster([1, 2, 3]);
  cluster.run(1000);
  const gone = cluster.leader();
  const others = [1, 2, 3].filter((member) => member !== gone) as [number, number];
  for (let sequence = 1; sequence < SLOTS; sequence++) cluster.propose(gone, `${sequence}${VALUE}`, sequence);
  for (const member of [1, 2, 3]) {
    cluster.stop(member);
    cluster.disk(member).decidedUpTo = 0;
  }
  return { cluster, gone, others };
}

/** After a backlog, one node campaigns. The acceptor is down, so the test sends its pages. */
function campaign() {
  const { cluster, others } = backlog();
  const [candidate, acceptor] = others;
  cluster.restart(candidate);
  const order = { kind: 'transferLeadership', ballot: cluster.status(candidate).promised } as const;
  cluster.give(candidate, { kind: 'message', from: acceptor, message: order });
  const ballot = cluster.status(candidate).promised;
  return { cluster, candidate, acceptor, ballot };
}

const reports = (cluster: DiskCluster, member: number): PromiseMessage[] => cluster.messagesOf(member, 'promise');

describe('a Paxos promise whose accepted entries fill many messages (pages)', () => {
  it('has each page sent once, and the new leader decides all reported slots', () => {
    const { cluster, others } = backlog();
    const before = others.map((member) => reports(cluster, member).length);
    for (const member of others) cluster.restart(member);
    cluster.run(2 * ELECTION_TIMEOUT_MS);
    const leader = cluster.leader();
    expect(cluster.status(leader).decidedUpTo).toBe(SLOTS);
    const at = others[0] === leader ? 1 : 0;
    const pages = reports(cluster, others[at]).slice(before[at]);
    expect(pages.length).toBeGreaterThan(5);
    const slots = pages.flatMap(({ entries }) => entries.map(({ slot }) => slot));
    expect(slots).toEqual(Array.from({ length: SLOTS }, (_, index) => index + 1));
  });

  it('is not requested page by page if the acceptor sends all pages at once', () => {
    const { cluster, candidate, acceptor, ballot } = campaign();
    const asked = cluster.messagesOf(candidate, 'prepare').length;
    const accepted = cluster.disk(acceptor).entries.filter((entry) => entry !== undefined);
    const PAGE = 30;
    for (let page = 0; page * PAGE < SLOTS; page++) {
      const entries = accepted.slice(page * PAGE, (page + 1) * PAGE);
      const last = (page + 1) * PAGE >= SLOTS;
      const part = { fromSlot: page * PAGE + 1, page, last, entries, faulty: [], decidedUpTo: 0 };
      cluster.give(candidate, { kind: 'message', from: acceptor, message: { kind: 'promise', ballot, ...part } });
    }
    expect(cluster.messagesOf(candidate, 'prepare')).toHaveLength(asked);
    expect(cluster.events(candidate, 'becameLeader')).toEqual([{ kind: 'becameLeader', ballot, fromSlot: 1 }]);
  });

  it('continues from the requested slot if the candidate asks with each heartbeat', () => {
    const { cluster, others } = backlog();
    const [candidate, acceptor] = others;
    cluster.restart(acceptor);
    const ballot = 1024 * 1000 + candidate;
    let fromSlot = 1;
    let pages: PromiseMessage[] = [];
    let rounds = 0;
    for (; pages.at(-1)?.last !== true && rounds < 20; rounds++) {
      const before = reports(cluster, acceptor).length;
      const prepare = { kind: 'prepare', ballot, configId: 1, fromSlot } as const;
      cluster.give(acceptor, { kind: 'message', from: candidate, message: prepare });
      pages = reports(cluster, acceptor).slice(before);
      expect(pages.at(-1)?.last || pages.at(-1)?.page === MORE_PROMISE_PAGES_MARKER).toBe(true);
      fromSlot = (pages.at(-1)?.entries.at(-1)?.slot ?? 0) + 1;
      cluster.run(HEARTBEAT_MS);
    }
    expect(fromSlot).toBe(SLOTS + 1);
    expect(rounds).toBeLessThan(10);
  });

  it('is not discarded by its candidate when nothing arrives for two election timeouts near its end', () => {
    const { cluster, candidate, acceptor, ballot } = campaign();
    const accepted = cluster.disk(acceptor).entries.filter((entry) => entry !== undefined);
    const PAGE = SLOTS / 3;
    for (const [at, timeouts] of [0.8, 0.8, 2].entries()) {
      cluster.run(timeouts * ELECTION_TIMEOUT_MS);
      const entries = accepted.slice(at * PAGE, (at + 1) * PAGE);
      const part = {
        fromSlot: at * PAGE + 1,
        page: MORE_PROMISE_PAGES_MARKER,
        last: at === 2,
        entries,
        faulty: [],
        decidedUpTo: 0,
      };
      cluster.give(candidate, { kind: 'message', from: acceptor, message: { kind: 'promise', ballot, ...part } });
    }
    expect(cluster.events(candidate, 'becameLeader')).toEqual([{ kind: 'becameLeader', ballot, fromSlot: 1 }]);
  });

  it("delays the acceptors' own campaigns for longer than a short promise does, but not indefinitely", () => {
    const { cluster, gone, others } = backlog();
    for (const member of others) cluster.restart(member);
    const ballot = 1024 * 1000 + gone;
    for (const [at, timeouts] of [0.8, 0.8, 2.4].entries()) {
      const prepare = { kind: 'prepare', ballot, configId: 1, fromSlot: at * 10 + 1 } as const;
      for (const member of others) cluster.give(member, { kind: 'message', from: gone, message: prepare });
      cluster.run(timeouts * ELECTION_TIMEOUT_MS);
    }
    expect(others.map((member) => cluster.status(member).promised)).toEqual([ballot, ballot]);
    cluster.run(1.5 * ELECTION_TIMEOUT_MS);
    expect(others).toContain(cluster.leader());
  });
});
