import { X509Certificate } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { temporaryDisk } from '../../../test/fixtures/temporary-disk.ts';
import { EMPTY_TRUST_STORE, type RevokedCertificate } from '../../shared/contract/cluster/trust.ts';
import { ConfigError, loadNodeConfig } from './load-config.ts';

const DAY_MS = 86_400_000;
const DAMAGED_CERTIFICATE = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
const authority = await createCertificateAuthority('c-test0001', Date.now());
const leafAt = (unixMs: number) => issueCertificate(authority, clientApiLeafRequest('node-2', '127.0.0.1'), unixMs);
const [peer, client] = [await leafAt(Date.now()), await leafAt(Date.now() - DAY_MS)];
const members = [1, 2].map((memberSlot) => ({
  memberSlot,
  nodeId: `n-test000${memberSlot}`,
  name: `node-${memberSlot}`,
  address: '127.0.0.1',
  peerPort: memberSlot,
  clientPort: 10 + memberSlot,
}));
const revoked = (...serials: string[]): RevokedCertificate[] => serials.map((serial) => ({ serial, issuer: null }));
const trustFile = (...serials: string[]) => JSON.stringify({ ...EMPTY_TRUST_STORE, revoked: revoked(...serials) });

function nodeFolder(config: object = {}, files: Record<string, string> = {}) {
  const dir = temporaryDisk();
  mkdirSync(join(dir, 'client'));
  const write = (texts: Record<string, string>) => {
    for (const [name, text] of Object.entries(texts)) writeFileSync(join(dir, name), text);
  };
  const clientFiles = { ca: 'client/ca', cert: 'client/cert', key: 'client/key' };
  const tls = { ca: 'ca', peerCert: 'cert', peerKey: 'key', client: clientFiles };
  const identity = { formatVersion: 1, clusterId: 'c-test0001', clusterName: 'test', nodeId: 'n-test0002', members };
  const settings = { dataDir: 'data', adminSocket: '/run/admin', heartbeatMs: 50, electionTimeoutMs: 300, tls };
  write({ ca: authority.certificate, cert: peer.certificate, key: peer.key });
  write({ 'client/ca': authority.certificate, 'client/cert': client.certificate, 'client/key': client.key });
  write({ 'config.json': JSON.stringify({ ...identity, ...settings, ...config }), ...files });
  return { dir, write, load: () => loadNodeConfig(join(dir, 'config.json')) };
}

test('a starting node finds its own entry in the configured member list, and its files beside the configuration file', () => {
  const seed = { file: 'seed', slot: 3, sha256: '0'.repeat(64) };
  const { dir, load } = nodeFolder({ seed });
  const loaded = load();
  expect(loaded).toMatchObject({ self: members[1], dataDir: join(dir, 'data') });
  expect(loaded.seed).toMatchObject({ ...seed, path: join(dir, 'seed') });
  expect(loaded.peerTls).toMatchObject({ ca: authority.certificate, cert: peer.certificate, key: peer.key });
  expect(loaded.clientTls).toMatchObject({ ca: authority.certificate, cert: client.certificate, key: client.key });
  expect(loaded.certificates.loaded.expireAtUnixMs).toBe(new X509Certificate(client.certificate).validToDate.getTime());
  expect(nodeFolder().load().seed).toBeNull();
});

test.for<[string, object, Record<string, string>]>([
  ['config.json cannot be read', {}, { 'config.json': '{' }],
  ['nodeId is neither among the members nor joining', { nodeId: 'n-test0003' }, {}],
  ['is longer than 100 bytes', { adminSocket: `/${'a'.repeat(100)}` }, {}],
  ['missing cannot be read', { tls: { ca: 'missing', peerCert: 'cert', peerKey: 'key', client: null } }, {}],
  ['ca is not a certificate', {}, { ca: 'text' }],
  ['cert is not a usable certificate', {}, { cert: `${peer.certificate}\n${DAMAGED_CERTIFICATE}` }],
  ['key is not the key of the certificate', {}, { 'client/key': peer.key }],
  ['trust.json is damaged', {}, { 'client/trust.json': '{' }],
  ['trust.json is damaged', {}, { 'client/trust.json': JSON.stringify({ ...EMPTY_TRUST_STORE, clientCas: ['text'] }) }],
])('a node refuses to start: %s', ([reason, config, files]) => {
  const { load } = nodeFolder(config, files);
  expect(load).toThrow(ConfigError);
  expect(load).toThrow(reason);
});

test('the client port refuses certificates that the trust file or a peer has revoked, even after the trust file no longer lists them', async () => {
  const { load, write } = nodeFolder({}, { 'client/trust.json': trustFile('A') });
  const { certificates, clientTls } = load();
  expect(clientTls?.trust?.revoked).toEqual(revoked('A'));
  expect([certificates.revoke(revoked('A')), certificates.revoke(revoked('A', 'B'))]).toEqual([false, true]);
  expect(clientTls).toMatchObject({ cert: client.certificate, trust: { revoked: revoked('A', 'B') } });
  write({ 'client/trust.json': trustFile('C') });
  await certificates.poll({ onUsable: () => undefined, onUnusable: expect.unreachable });
  expect([certificates.revoked, clientTls?.trust?.revoked]).toEqual([revoked('A', 'B', 'C'), revoked('A', 'B', 'C')]);
});

test('a node notices a changed certificate file even if it checks long after the change', async () => {
  const { load, write } = nodeFolder();
  const { certificates } = load();
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + DAY_MS);
  onTestFinished(() => clock.mockRestore());
  const changes: boolean[] = [];
  const poll = () => certificates.poll({ onUsable: (isNew) => changes.push(isNew), onUnusable: expect.unreachable });
  await poll();
  await poll();
  write({ 'client/trust.json': trustFile('A') });
  await poll();
  expect([changes, certificates.revoked]).toEqual([[false, false, true], revoked('A')]);
});
