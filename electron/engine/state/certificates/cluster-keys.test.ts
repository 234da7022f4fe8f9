import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { saveAuthorities } from '../../changes/sharing/adoption/adopted-keys.ts';
import { remediesOf } from '../failures/pure/advice.ts';
import { foundingMemberFields, withNewAddresses, type StoredCluster, type StoredMember } from '../store/records.ts';
import { CertificateDates, certificateWarnings } from './certificate-dates.ts';
import { createCertificateAuthority } from './certificates.ts';
import { ClusterTlsKeys } from './cluster-keys.ts';
import { nextKeyRotationRound, type KeyRotationRequest } from './next-round.ts';
import type { NodeTlsKeys } from './node-keys.ts';
import { validityOnHostClock, isSignedBy } from './validity.ts';

const clusterId = 'c-00000001';
const member: StoredMember = {
  nodeId: 'n-00000001',
  clusterId,
  memberSlot: 1,
  name: 'node-1',
  hostId: 'h-00000001',
  address: '192.0.2.1',
  peerPort: 2380,
  clientPort: 2379,
  dataFolder: null,
  ...foundingMemberFields,
};

describe('the TLS keys and certificates of a cluster', () => {
  let clustersDir = '';
  const now = Date.parse('2026-01-01T00:00:00Z');
  const open = (atUnixMs = now) => new ClusterTlsKeys({ clustersDir, clusterId, clock: () => atUnixMs });
  const withStored = (more: Partial<StoredCluster>) => {
    const stored = () => ({ name: 'orders', lifecycle: 'provisioned' as const, ...more });
    return new ClusterTlsKeys({ clustersDir, clusterId, clock: () => now, stored });
  };
  const inYears = (years: number) => now + years * 365.25 * 86_400_000;
  const roundAt = async (atUnixMs: number, wanted: Partial<KeyRotationRequest> = {}) =>
    nextKeyRotationRound(await open(atUnixMs).condition([member]), { authority: false, finish: false, ...wanted });

  beforeEach(() => {
    clustersDir = mkdtempSync(join(tmpdir(), 'sy-keys-'));
  });
  afterEach(() => rmSync(clustersDir, { recursive: true }));

  it("name a node's client address, its former address, and exactly the configured tls-san names", async () => {
    const withNames = (...tlsSans: string[]) => withStored({ settings: { tlsSans } });
    const namesIn = ({ client }: NodeTlsKeys) =>
      new X509Certificate(client.certificate).subjectAltName?.split(', DNS:localhost')[0];
    const plain = await withNames().ofNode(member);
    const moved = withNewAddresses(member, { address: member.address, clientAddress: 'db1.example' }, true);
    const names = ['*.etcd.example', 'fd00::1'];
    const named = await withNames(...names).ofNode(moved);
    expect(namesIn(named)).toBe(
      'DNS:db1.example, IP Address:192.0.2.1, DNS:*.etcd.example, IP Address:FD00:0:0:0:0:0:0:1',
    );
    expect(named.peer).toEqual(plain.peer);
    expect(await withNames(...names).known(moved)).toEqual(named);
    for (const other of [['fd00::1'], ['*.etcd.example', 'fd00::2'], [...names, 'lb']])
      expect(await withNames(...other).known(moved)).toBeNull();
  });

  it('keep their tls-san names until a changed configuration is applied, although its preview already shows the new ones', async () => {
    const settings = { tlsSans: ['old.example'] };
    const before = await withStored({ settings }).ofNode(member);
    const lastApplied = { heartbeatMs: 50, electionTimeoutMs: 300, settings };
    const pending = { settings: { tlsSans: ['new.example'] }, lastApplied };
    expect(await withStored(pending).ofNode(member)).toEqual(before);
    expect(await withStored(pending).known(member)).toBeNull();
    const { client } = await withStored({ ...pending, lifecycle: 'provisioning' }).ofNode(member);
    expect(new X509Certificate(client.certificate).checkHost('new.example')).toBe('new.example');
  });

  const certificatesIn = (text: string) => text.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g) ?? [];
  /** Index of the trusted authority that signed the node's certificate. null: none of them. */
  const signer = ({ peer, authority }: NodeTlsKeys) => {
    const shown = new X509Certificate(peer.certificate);
    const found = certificatesIn(authority).findIndex((one) => shown.verify(new X509Certificate(one).publicKey));
    return found === -1 ? null : found;
  };
  const textOf = (path: string) => readFileSync(path, 'utf8');

  it('are reused, not issued again, on each request until they are rotated', async () => {
    await open().ensure();
    const made = await open().ofNode(member);
    expect(await open().ofNode(member)).toEqual(made);
    expect(await open().known(member)).toEqual(made);
  });

  it.for([
    ['trustBoth', false, 'oldAuthority'],
    ['handOut', false, 'oldAuthority'],
    ['renew', false, 'oldAuthority'],
    ['renew', true, 'newAuthority'],
    ['forgetOld', true, 'newAuthority'],
    ['settle', true, 'newAuthority'],
  ] as const)(
    'have a single CA after a replacement is abandoned in the phase %s (issued: %s)',
    async ([phase, isIssued, kept]) => {
      const keys = open(Date.now());
      await keys.ensure();
      const [old, oldAuthority] = [await keys.ofNode(member), textOf(keys.access().ca)];
      let at = await keys.beginRotation({ authority: 'new' });
      await keys.rotation.share(at);
      while (at.phase !== phase) {
        at = await keys.rotation.advance(at);
        if (at.phase === 'handOut') await keys.renewClients({ all: false });
        if (isIssued) await keys.ofNode(member);
      }
      const stateNow = () => new CertificateDates({ clustersDir }).keysState(clusterId);
      expect(stateNow()?.ifAbandoned).toBe(kept);
      await keys.giveUpRotation([member.nodeId]);
      const [after, authority] = [await keys.ofNode(member), textOf(keys.access().ca)];
      const newestSinceUnixMs = new X509Certificate(authority).validFromDate.getTime();
      expect(stateNow()).toEqual({ authorityKey: 'onlyHere', replacement: null, leftOut: [], newestSinceUnixMs });
      expect(certificatesIn(authority)).toHaveLength(1);
      expect([after.authority, signer(after)]).toEqual([authority, 0]);
      expect(isSignedBy(textOf(keys.access().cert), authority)).toBe(true);
      const isOld = kept === 'oldAuthority';
      expect([authority === oldAuthority, after.peer.key === old.peer.key]).toEqual([isOld, isOld]);
    },
  );

  it('follow the phases of a CA replacement, so that nodes in adjacent phases trust each other', async () => {
    await open().ensure();
    const old = await open().ofNode(member);
    const { rotation } = open();
    const seen = [];
    let at = await open().beginRotation({ authority: 'new' });
    for (; at.phase !== 'settle'; at = await rotation.advance(at)) {
      await rotation.share(at);
      if (at.phase === 'handOut') await open().renewClients({ all: false });
      const keys = await open().ofNode(member);
      const clients = certificatesIn(textOf(open().access().ca)).length;
      seen.push([
        at.phase,
        certificatesIn(keys.authority).length,
        signer(keys),
        keys.peer.key === old.peer.key,
        clients,
      ]);
    }
    expect(seen).toEqual([
      ['trustBoth', 2, 0, true, 2],
      ['handOut', 2, 0, true, 2],
      ['renew', 2, 1, false, 2],
      ['forgetOld', 1, 0, false, 2],
    ]);
    const before = await open().ofNode(member);
    await rotation.settle([member.nodeId]);
    expect(await open().known(member)).toEqual(before);
    expect(textOf(open().access().ca)).toBe(before.authority);
    expect(new X509Certificate(textOf(open().access().cert)).checkIssued(new X509Certificate(before.authority))).toBe(
      true,
    );
    const left = readdirSync(join(clustersDir, clusterId));
    expect(left.filter((name) => name !== 'replaced')).toHaveLength(8);
  });

  it('stay consistent if the last phase is interrupted after any file', async () => {
    await open().ensure();
    const { rotation } = open();
    let at = await open().beginRotation({ authority: 'new' });
    for (; at.phase !== 'settle'; at = await rotation.advance(at)) {
      await rotation.share(at);
      await open().ofNode(member);
    }
    const wanted = await open().ofNode(member);
    const dir = join(clustersDir, clusterId);
    for (const end of ['key', 'pem'])
      for (const file of readdirSync(rotation.nextDir).filter((name) => name.endsWith(end))) {
        renameSync(join(rotation.nextDir, file), join(dir, file));
        expect(await open().known(member), `after ${file}`).toEqual(wanted);
      }
    await rotation.settle([member.nodeId]);
    expect(await open().known(member)).toEqual(wanted);
  });

  it('are by default renewed under the same CA, and get a new CA only on request or if the old one has expired', async () => {
    await open().ensure();
    await open().ofNode(member);
    const authority = true;
    expect([await roundAt(now), await roundAt(now, { authority })]).toEqual(['renew', 'newAuthority']);
    expect([await roundAt(inYears(6)), await roundAt(inYears(6), { authority })]).toEqual(['renew', 'renew']);
    expect(await roundAt(inYears(11))).toBe('newAuthority');
    await open(inYears(9)).beginRotation({ authority: 'new' });
    expect([await roundAt(inYears(11)), await roundAt(inYears(20))]).toEqual(['continue', 'newAuthority']);
  });

  it('stay signed by a CA whose key is lost until the replacement is finished, or they expire', async () => {
    await open().ensure();
    const old = await open().ofNode(member);
    rmSync(join(open().dir, 'ca.key'));
    expect(await open().condition([member])).toMatchObject({ hasKey: false });
    await open(inYears(3)).addOwnAuthority();
    const kept = await open().ofNode(member);
    expect([kept.peer, kept.client, certificatesIn(kept.authority).length]).toEqual([old.peer, old.client, 2]);
    expect(await roundAt(inYears(4), { authority: true })).toBe('keepFormer');
    expect(await roundAt(inYears(4), { finish: true })).toBe('dropFormer');
    expect([await roundAt(inYears(6)), await roundAt(inYears(11))]).toEqual(['renew', 'dropFormer']);
  });

  it("report the CA key as missing once another console has added a newer CA, even if that console's clock is behind", async () => {
    await open().ensure();
    await open().ofNode(member);
    const newer = await createCertificateAuthority(clusterId, now - 3_600_000);
    await saveAuthorities(open(), [textOf(open().access().ca), newer.certificate]);
    expect(await open().condition([member])).toMatchObject({ hasKey: false, validAuthority: null });
    const dates = new CertificateDates({ clustersDir });
    expect(dates.keysState(clusterId)).toMatchObject({ authorityKey: 'missing' });
    expect(certificateWarnings({ name: 'orders', clusterId }, { dates, nowUnixMs: now })).toMatchObject([
      { remedies: [{ kind: 'replaceLostAuthority' }] },
    ]);
    await open().addOwnAuthority();
    expect(await roundAt(now)).toBe('keepFormer');
    expect((await open().ofNode(member)).authority).toContain(newer.certificate);
  });

  it('are not handed to clients after the CA key is lost, until they are reissued', async () => {
    await open().ensure();
    for (const name of ['ca.key', 'operator.pem', 'operator.key']) rmSync(join(open().dir, name));
    await expect(open().handOut('orders')).rejects.toMatchObject({ failure: { kind: 'noAuthorityKey' } });
    await open().addOwnAuthority();
    await expect(open().handOut('orders')).rejects.toMatchObject({ failure: { kind: 'rotationUnderWay' } });
    await open().renewClients({ all: false });
    expect(textOf((await open().handOut('orders')).cert)).toContain('BEGIN CERTIFICATE');
  });

  it('still report their state if a file is damaged, and name that file', async () => {
    await open().ensure();
    const { cert } = open().access();
    writeFileSync(cert, 'junk');
    expect(new CertificateDates({ clustersDir }).keysState(clusterId)).toMatchObject({
      authorityKey: 'onlyHere',
      damaged: [cert],
    });
  });

  it('advise rotating again if a CA replacement was interrupted before its pause for updating clients, and finishing it otherwise', async () => {
    await open().ensure();
    const advised = [];
    let at = await open().beginRotation({ authority: 'new' });
    for (; at.phase !== 'settle'; at = await open().rotation.advance(at)) {
      const dates = new CertificateDates({ clustersDir });
      advised.push(
        remediesOf(certificateWarnings({ name: 'orders', clusterId }, { dates, nowUnixMs: now })).remedies?.[0]?.kind,
      );
    }
    expect(advised).toEqual(['rotateCertificates', 'finishAuthority', 'finishAuthority', 'finishAuthority']);
  });

  it('are renewed by the old CA while a CA replacement is paused', async () => {
    await open().ensure();
    const [old, authority] = [await open().ofNode(member), textOf(open().access().ca)];
    await open().rotation.advance(await open().beginRotation({ authority: 'new' }));
    const at = { dates: new CertificateDates({ clustersDir }), nowUnixMs: inYears(4.95) };
    expect(certificateWarnings({ name: 'orders', clusterId }, at).at(-1)).toMatchObject({
      text: expect.stringContaining('expires on'),
      remedies: [{ kind: 'rotateCertificates' }],
    });
    const { peer } = await open(at.nowUnixMs).ofNode(member, 'due');
    expect([peer.key === old.peer.key, isSignedBy(peer.certificate, authority)]).toEqual([false, true]);
  });

  it("leave the clients' files alone until they are due for renewal, or a new CA is handed out", async () => {
    await open().ensure();
    const { cert: ofUser } = await open(inYears(2)).issueFor('patroni');
    const { cert } = open().access();
    expect(await open(inYears(4)).renewClients({ all: false })).toEqual([]);
    expect(await open(inYears(4.95)).renewClients({ all: false })).toEqual([cert]);
    const later = open(inYears(5));
    await later.rotation.advance(await later.beginRotation({ authority: 'new' }));
    expect(await later.renewClients({ all: false })).toEqual([cert, ofUser]);
    expect(isSignedBy(textOf(ofUser), textOf(join(later.rotation.nextDir, 'ca.pem')))).toBe(true);
    expect(new X509Certificate(textOf(ofUser)).subject).toBe('CN=patroni');
  });

  it('drop the certificates of removed nodes, whose expiry would be reported forever', async () => {
    await open().ensure();
    await open().ofNode({ ...member, nodeId: 'n-00000002' });
    const later = open(inYears(6));
    await later.beginRotation({ authority: null });
    await later.ofNode(member);
    await later.rotation.settle([member.nodeId]);
    await later.renewClients({ all: false });
    expect(new CertificateDates({ clustersDir }).expireAtUnixMs(clusterId)).toBeGreaterThan(inYears(9.9));
  });

  it('are reported as not yet valid or expired on a host whose clock is outside their validity', async () => {
    await open().ensure();
    const authority = textOf(open().access().ca);
    const seenAt = (hostUnixMs: number, nowUnixMs = now) => validityOnHostClock({ hostUnixMs, nowUnixMs, authority });
    const hours = 3_600_000;
    expect([seenAt(now - 23 * hours), seenAt(now - 25 * hours)]).toEqual([null, 'notYetValid']);
    expect([seenAt(inYears(4.9)), seenAt(inYears(4.95))]).toEqual([null, 'expired']);
    expect(seenAt(inYears(10.1), inYears(9.9))).toBe('expired');
  });

  it('give a warning shortly before they expire, and while a rotation is unfinished', async () => {
    await open().ensure();
    const dates = new CertificateDates({ clustersDir });
    const warningsAt = (nowUnixMs: number) => certificateWarnings({ name: 'orders', clusterId }, { dates, nowUnixMs });
    expect(warningsAt(now)).toEqual([]);
    expect(warningsAt(Date.parse('2030-12-15'))).toEqual([
      {
        text: "The first of the cluster's certificates expires on 2031-01-01. Replace them.",
        remedies: [{ kind: 'rotateCertificates', cluster: 'orders' }],
      },
    ]);
    await open().beginRotation({ authority: null });
    expect(warningsAt(now)).toMatchObject([{ text: expect.stringContaining('is not finished') }]);
  });
});
