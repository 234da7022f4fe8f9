import type { Socket } from 'node:net';
import { expect, test, vi } from 'vitest';
import type { MemberCall } from '../../shared/contract/calls/member-call.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';
import { OWN_PEER_RELEASE, type PeerRelease } from '../../shared/contract/cluster/peer-release.ts';
import { exampleMember } from '../../programs/simulator/example-member.ts';
import { AlarmRegistry } from '../events/alarms.ts';
import { FormerQuorumDetector } from '../members/former-quorum.ts';
import { NodeMembership } from '../members/membership.ts';
import type { StateDigestFrame, HelloFrame } from '../peer/codec.ts';
import type { PeerTransport, PeerTransportOptions } from '../peer/transport.ts';
import { PeerLinks, type PeerLinksDeps } from './peer-links.ts';

const STRANGER = 9;
const generation = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 4, formerQuorum: 1 };
const accept: PeerMessage = { kind: 'accept', ballot: 1026, entries: [], decidedUpTo: 0 };
const digest = { kind: 'stateDigest' } as StateDigestFrame;
const frameOf = (call: object) => ({ kind: 'memberCall', json: JSON.stringify(call) }) as const;
const revoked = frameOf({ revoked: [] });

/** Member 1 of three, on a transport that the test plays through `peers`. */
function started() {
  const eventLog = { record: vi.fn(), complain: vi.fn() };
  const logs = {
    isApart: false,
    admits: vi.fn(() => true),
    agreesAt: (_: number, slot: number) => slot <= 7,
    onArriving: vi.fn(),
  };
  const parts = {
    self: exampleMember(1),
    promised: 0,
    formerQuorum: new FormerQuorumDetector(
      { clusterId: 'c-aaaaaaaa', generation },
      { readSync: () => null, write: vi.fn() },
    ),
    membership: new NodeMembership(firstConfiguration([1, 2, 3].map(exampleMember)), { named: [], contacts: [] }),
    disks: { meet: vi.fn((): string | null => null), follow: vi.fn((): string | null => null), keep: vi.fn(() => [3]) },
    revocations: { hear: vi.fn(), frame: () => revoked, due: vi.fn((): unknown => null) },
    check: { logs, onDigest: vi.fn(), onReport: vi.fn(), onConnected: vi.fn() },
    logDisk: { isBacklogged: false },
    isLoopBacklogged: vi.fn(() => false),
    eventLog,
    alarms: new AlarmRegistry(eventLog),
    meters: { tally: {} },
    hasServed: vi.fn(() => false),
    submit: vi.fn(),
    onMemberCall: vi.fn(),
    onGossip: vi.fn(),
    serveSnapshot: vi.fn(),
  };
  const transport = { send: vi.fn(), reach: vi.fn(), isConnected: (member: number) => member === 2 };
  let peers!: PeerTransportOptions;
  const links = new PeerLinks(parts as unknown as PeerLinksDeps, (options) => {
    peers = options;
    return transport as unknown as PeerTransport;
  });
  /** Returns why the member is refused. */
  const meet = (memberSlot: number, release: PeerRelease | null = OWN_PEER_RELEASE) =>
    peers.flawOf({ memberSlot } as HelloFrame, release);
  return { ...parts, logs, transport, links, peers, meet };
}

test("a peer's message reaches the Paxos core only if the comparison of their logs admits it, and its ballot is not absurdly high", () => {
  const { peers, logs, submit } = started();
  logs.admits.mockReturnValueOnce(false);
  peers.onMessage(3, accept);
  peers.onMessage(2, { ...accept, ballot: 2 ** 50 });
  peers.onMessage(2, accept);
  expect(submit.mock.calls).toEqual([[{ kind: 'message', from: 2, message: accept }]]);
});

test('a node drops Paxos accept messages from peers while its log disk or its state machine has a backlog', () => {
  const { peers, logDisk, isLoopBacklogged, submit } = started();
  isLoopBacklogged.mockReturnValueOnce(true);
  peers.onMessage(2, accept);
  logDisk.isBacklogged = true;
  peers.onMessage(2, accept);
  expect(submit).not.toHaveBeenCalled();
});

test('a node refuses the connection of a member that has lost its disk, or the end of its log', () => {
  const { peers, disks, meet } = started();
  expect([meet(2), peers.flawOfLog(2, 5)]).toEqual([null, null]);
  disks.meet.mockReturnValue('another disk');
  disks.follow.mockReturnValue('a shorter log');
  expect([meet(2), peers.flawOfLog(2, 4)]).toEqual(['another disk', 'a shorter log']);
});

test('a node refuses a peer that shares no protocol version with it, and raises an alarm until that member is upgraded', () => {
  const { meet, alarms } = started();
  expect(meet(2, null)).toContain('upgrade it');
  expect(meet(STRANGER, null)).toContain('upgrade it');
  expect(alarms.list()).toMatchObject([{ kind: 'peerRelease', memberSlot: 2 }]);
  expect(meet(2)).toBeNull();
  expect(alarms.list()).toEqual([]);
});

test("a node does not know a member's software release until that member has connected", () => {
  const { links, meet } = started();
  meet(2, 10);
  expect([1, 2, 3].map((member) => links.releaseOf(member))).toEqual([OWN_PEER_RELEASE, 10, null]);
  expect([1, 2, 3].map((member) => links.isConnected(member))).toEqual([true, true, false]);
});

test("every new peer connection, inbound or outbound, starts a comparison of the two nodes' log checksums", () => {
  const { peers, check, submit, meet } = started();
  meet(2);
  peers.onLink(2, true);
  peers.onLink(2, false);
  peers.onInbound(3);
  expect(check.onConnected.mock.calls).toEqual([[2], [3]]);
  expect(submit.mock.calls).toEqual([true, false].map((up) => [{ kind: 'link', member: 2, up }]));
});

test("a node accepts a non-member's log checksum, but ignores its snapshot digests and its other calls", () => {
  const { peers, links, transport, check, logs, onMemberCall } = started();
  const log = { slot: 1, checksum: 2, echo: null, asks: false, servesUnder: null, isOdd: false, outvotes: false };
  for (const from of [2, STRANGER]) {
    peers.onDigest(from, digest);
    peers.onMemberCall(from, frameOf({ log }));
    peers.onMemberCall(from, frameOf({ unixMs: 5 }));
  }
  expect(check.onReport.mock.calls).toEqual([2, STRANGER].map((from) => [from, log]));
  expect(check.onDigest.mock.calls).toEqual([[2, digest]]);
  expect(onMemberCall.mock.calls).toEqual([[2, { unixMs: 5 }]]);
  peers.onArriving?.(2);
  expect(logs.onArriving).toHaveBeenCalledWith(2);
  links.sendDigest(2, digest);
  expect(transport.send.mock.calls).toEqual([[2, digest]]);
});

test("a node accepts a peer's report of how old etcd leases are only for slots at which their logs agree", () => {
  const { peers, onMemberCall } = started();
  peers.onMemberCall(2, frameOf({ leaseAges: [7, 8].map((slot) => [slot, 900]) }));
  expect(onMemberCall.mock.calls).toEqual([[2, { leaseAges: [[7, 900]] }]]);
});

test("a member's messages about alerts, about its local readers and about revoked certificates each reach their own handler", () => {
  const { peers, onGossip, submit, revocations, onMemberCall } = started();
  for (const frame of [frameOf({ alerts: 'text' }), frameOf({ hasLocalReaders: false }), revoked])
    peers.onMemberCall(2, frame);
  expect(onGossip.mock.calls).toEqual([[2, 'text']]);
  expect(submit.mock.calls).toEqual([[{ kind: 'localReaders', member: 2, hasLocalReaders: false }]]);
  expect(revocations.hear.mock.calls).toEqual([[revoked]]);
  expect(onMemberCall).not.toHaveBeenCalled();
});

test('a node sends its list of revoked certificates to a member when that member connects, and again when a repeat is due', () => {
  const { links, peers, transport, revocations } = started();
  const call: MemberCall = { unixMs: 5 };
  peers.onLink(2, true);
  links.sendCall(2, call);
  peers.onLink(2, false);
  links.reportRevocations(0);
  expect(transport.send.mock.calls).toEqual([revoked, frameOf(call)].map((frame) => [2, frame]));
  transport.send.mockClear();
  revocations.due.mockReturnValue(revoked);
  links.reportRevocations(0);
  expect(transport.send).toHaveBeenCalledWith(2, revoked);
});

test("a node whose log has diverged from its peers' logs refuses to send them its snapshot", () => {
  const { peers, logs, serveSnapshot } = started();
  const destroy = vi.fn();
  const socket = { destroy } as unknown as Socket;
  peers.onSnapshotConnection(2, socket);
  logs.isApart = true;
  peers.onSnapshotConnection(3, socket);
  expect(serveSnapshot.mock.calls).toEqual([[exampleMember(2).name, socket]]);
  expect(destroy).toHaveBeenCalledOnce();
});

test('a cluster recovered from a lost quorum counts as superseded if the lost majority returns before the first write, but not after it', () => {
  const { links, peers, hasServed } = started();
  expect(links.isOvertaken).toBe(false);
  peers.onFormer?.({ nodeId: 'n-aaaaaaaa', clusterId: 'c-aaaaaaaa' } as HelloFrame);
  expect(links.isOvertaken).toBe(true);
  hasServed.mockReturnValue(true);
  expect(links.isOvertaken).toBe(false);
});

test('after a recovery from a lost quorum, a node that sees the lost majority return tells its peers, at once and whenever they connect', () => {
  const [told, note] = [started(), frameOf({ formerQuorum: true })];
  const { peers, transport } = started();
  peers.onFormer?.({ nodeId: 'n-aaaaaaaa', clusterId: 'c-aaaaaaaa' } as HelloFrame);
  expect(transport.send.mock.calls).toEqual([2, 3].map((member) => [member, note]));
  transport.send.mockClear();
  peers.onLink?.(3, true);
  expect(transport.send).toHaveBeenCalledWith(3, note);
  told.peers.onMemberCall?.(2, note);
  expect(told.links.isOvertaken).toBe(true);
});

test('after a membership change, a node connects to the new members, and clears its alarms about removed members', () => {
  const { links, membership, transport, alarms, disks } = started();
  alarms.raise({ kind: 'peerDisk', memberSlot: 3, text: 'another disk' });
  links.onConfiguration({ ...firstConfiguration([1, 2, 4].map(exampleMember)), configId: 2 }, 30);
  expect([membership.slots, membership.fromSlot, alarms.list()]).toEqual([[1, 2, 4], 30, []]);
  expect(disks.keep).toHaveBeenCalledWith([1, 2, 4]);
  expect(transport.reach).toHaveBeenCalledWith(expect.arrayContaining([expect.objectContaining({ memberSlot: 4 })]));
});

test('when a client reports a new address for a member, a node tries that address only if the member is disconnected', () => {
  const { links, membership, transport } = started();
  const places = [2, 3].map((slot) => ({ ...exampleMember(slot), address: 'moved' }));
  links.expectAt(places);
  links.expectAt(places);
  expect(membership.members.map(({ address }) => address === 'moved')).toEqual([false, false, true]);
  expect(transport.reach).toHaveBeenCalledOnce();
});
