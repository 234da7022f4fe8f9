/** Real peer connections with certificates that do not fit: what the nodes tell each other, and who sends an alert. */
import { once } from 'node:events';
import tls from 'node:tls';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { linkProblemOfRefusal } from '../../../cluster-node/server/peer/certificate-refusal.ts';
import { decodePeerFrame, FRAME_LENGTH_BYTES, createHelloFrame } from '../../../cluster-node/server/peer/codec.ts';
import type { PeerTls } from '../../../cluster-node/server/peer/identity.ts';
import { LinkFaultFilter } from '../../../cluster-node/server/peer/link-filter.ts';
import { PeerTransport } from '../../../cluster-node/server/peer/transport.ts';
import { Site } from '../../../cluster-node/services/alerts/site.under-test.ts';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';

const address = '127.0.0.1';
const clusterId = 'c-test0001';
const newCa = () => createCertificateAuthority(clusterId, Date.now());
const cas = { a: await newCa(), b: await newCa(), c: await newCa() };
type Ca = keyof typeof cas;

async function keysOf(
  slot: number,
  { signer, trusted = signer }: { signer: Ca; trusted?: Ca | undefined },
  atUnixMs = Date.now(),
) {
  const { certificate: cert, key } = await issueCertificate(
    cas[signer],
    peerLeafRequest(`n-${slot}`, address),
    atUnixMs,
  );
  return { ca: cas[trusted].certificate, cert, key };
}

async function startNodes(keys: readonly PeerTls[]) {
  const members = (await freePorts(keys.length)).map((peerPort, at) => ({
    memberSlot: at + 1,
    nodeId: `n-${at + 1}`,
    name: `node-${at + 1}`,
    address,
    peerPort,
    clientPort: 1,
  }));
  const nothing = () => null;
  const nodes = members.map((self, at) => {
    const peers = members.filter((member) => member !== self);
    const transport = new PeerTransport({
      hello: createHelloFrame(self, { clusterId, incarnation: '0123456789abcdef', log: { syncedUpTo: 0 } }),
      storage: { foundUpTo: 0, votedUpTo: 0 },
      self,
      peers,
      tls: keys[at]!,
      filter: new LinkFaultFilter(self.memberSlot),
      logger: pino({ enabled: false }),
      flawOf: nothing,
      flawOfLog: nothing,
      onInbound: nothing,
      onMessage: nothing,
      onDigest: nothing,
      onMemberCall: nothing,
      onLink: nothing,
      onPlace: nothing,
      onSnapshotConnection: nothing,
      onSuperseded: nothing,
    });
    onTestFinished(() => transport.close());
    return { ...self, peers, transport };
  });
  await Promise.all(nodes.map(({ transport }) => transport.open()));
  return nodes;
}

/** The titles in each message. A node trusts `trusted`, or else the CA that signed its certificate. */
async function alertsOf(signers: readonly Ca[], trusted?: Ca): Promise<string[][]> {
  const nodes = await startNodes(await Promise.all(signers.map((signer, at) => keysOf(at + 1, { signer, trusted }))));
  const site = new Site(nodes.length);
  await site.run(20);
  for (const { memberSlot: self, peers, transport } of nodes) {
    const refused = peers.filter(({ memberSlot }) => signers[memberSlot - 1] !== (trusted ?? signers[self - 1]));
    const refusals = refused.map(({ memberSlot }) => until('a refusal', () => transport.refusalOf(memberSlot)));
    site.extras.set(self, { refusals: await Promise.all(refusals) });
    for (const { memberSlot } of refused) site.cut.add(`${self}-${memberSlot}`);
  }
  await site.run(100);
  return site.messages.map(({ notices }) => notices.map(({ alert }) => alert.title));
}

test("a node whose CA differs from the majority's is named in a single alert message", async () => {
  expect(await alertsOf(['b', 'a', 'a'])).toEqual([
    ['node-1 of orders has a certificate problem', 'orders tolerates no further failure'],
  ]);
});

test("every node sends a quorum alert if all nodes reject each other's certificates", async () => {
  const outages = [1, 2, 3].map(() => [expect.stringContaining('quorum') as string]);
  expect(await alertsOf(['a', 'b', 'c'])).toEqual(outages);
  expect(await alertsOf(['a', 'a', 'a'], 'b')).toEqual(outages);
});

test('a refused peer learns what is wrong with its certificate', async () => {
  const [node] = await startNodes([await keysOf(1, { signer: 'a' })]);
  const socket = tls.connect({
    ...(await keysOf(2, { signer: 'a' }, Date.now() + 30 * 86_400_000)),
    host: address,
    port: node!.peerPort,
    ALPNProtocols: ['synod/8'],
    checkServerIdentity: () => undefined,
  });
  const [bytes] = (await once(socket, 'data')) as [Buffer];
  socket.destroy();
  const refusal = decodePeerFrame(bytes.subarray(FRAME_LENGTH_BYTES));
  expect(refusal.kind === 'refused' && linkProblemOfRefusal(refusal)).toBe('peerClockBehind');
});

test("a peer's refusal is classified by its certificate error code, not by its text", () => {
  expect(linkProblemOfRefusal({ kind: 'refused', reason: 'CERT_NOT_YET_VALID' })).toBe('refusedByPeer');
  expect(linkProblemOfRefusal({ kind: 'refused', reason: '', certificateError: 'CERT_HAS_EXPIRED' })).toBe(
    'ownCertificate',
  );
});
