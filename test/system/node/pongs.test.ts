/** When a real server answers a peer's pings. */
import { once } from 'node:events';
import { connect } from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { UNMEASURED_HEALTH } from '../../../cluster-node/paxos/health-comparison.ts';
import { exampleMember } from '../../../cluster-node/programs/simulator/example-member.ts';
import {
  createHelloFrame,
  decodePeerFrame,
  encodePeerFrame,
  type PeerFrame,
} from '../../../cluster-node/server/peer/codec.ts';
import { FrameSplitter } from '../../../cluster-node/server/peer/frame-splitter.ts';
import { InboundPeerServer } from '../../../cluster-node/server/peer/inbound-server.ts';

const host = '127.0.0.1';
const nothing = () => null;
const ping: PeerFrame = { kind: 'ping', syncedUpTo: 0 };
const accepted: PeerFrame = { kind: 'accepted', ballot: 1, durableUpTo: 1, receivedUpTo: 1 };
const slots = { promised: 0, believedLeader: 0, leaderBallot: 0, configId: 1, decidedUpTo: 0, appliedUpTo: 0 };
const heartbeat: PeerFrame = {
  kind: 'heartbeat',
  sequence: 1,
  quorumConnected: true,
  health: UNMEASURED_HEALTH,
  ...slots,
};

async function connected() {
  const authority = await createCertificateAuthority('c-test0001', Date.now());
  const peer = exampleMember(1);
  const { certificate: cert, key } = await issueCertificate(authority, peerLeafRequest(peer.nodeId, host), Date.now());
  const tls = { ca: authority.certificate, cert, key };
  const hello = createHelloFrame(peer, {
    clusterId: 'c-test0001',
    incarnation: '0'.repeat(16),
    log: { syncedUpTo: 0 },
  });
  let taken = Promise.withResolvers<unknown>();
  const server = new InboundPeerServer({
    hello,
    tls,
    knownAs: () => peer,
    onMessage: () => taken.resolve(null),
    flawOf: nothing,
    flawOfLog: nothing,
    onWelcome: nothing,
    onSnapshotConnection: nothing,
    onRefused: nothing,
  });
  const [port = 0] = await freePorts(1);
  await server.listen({ host, port });
  onTestFinished(() => server.close());
  const socket = connect({ ...tls, host, port }).on('error', nothing);
  const splitter = new FrameSplitter();
  const next = async () => splitter.push((await once(socket, 'data'))[0]).map((body) => decodePeerFrame(body).kind);
  socket.write(encodePeerFrame(hello));
  await next();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  /** Resolves when the server has taken the last frame, which must be a message. */
  const send = (...frames: PeerFrame[]) => {
    taken = Promise.withResolvers();
    socket.write(Buffer.concat(frames.map(encodePeerFrame)));
    return taken.promise;
  };
  return { send, next };
}

it.for(['a heartbeat', 'its delay'])('a pong waits out write traffic, and is sent after %s', async (cause) => {
  const { send, next } = await connected();
  const answer = next();
  await send(ping, accepted);
  expect(vi.getTimerCount()).toBe(1);
  if (cause === 'a heartbeat') await send(heartbeat);
  else vi.advanceTimersByTime(120);
  expect([await answer, vi.getTimerCount()]).toEqual([['pong'], 0]);
});
