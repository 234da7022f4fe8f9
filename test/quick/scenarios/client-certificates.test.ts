/** Which certificates a node warns about, with real handshakes and an injected clock. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { PresentedCertificates } from '../../../cluster-node/monitoring/metrics/clients/presented-certificates.ts';
import { trackCertificateExpiry } from '../../../cluster-node/server/api/accounting/certificate-expiry.ts';
import { ReloadableTlsPems, createTlsServer } from '../../../cluster-node/server/net/current-tls.ts';
import { CONSOLE_USER } from '../../../cluster-node/shared/contract/clients/console-user.ts';
import { EMPTY_TRUST_STORE } from '../../../cluster-node/shared/contract/cluster/trust.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  type KeyPair,
  userLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';

const DAY_MS = 86_400_000;
const inDays = (days: number) => Date.now() + days * DAY_MS;
const authority = await createCertificateAuthority('c-aaaaaaaa', inDays(-1000));
const own = await issueCertificate(authority, clientApiLeafRequest('n-aaaaaaaa'), inDays(0));
const certificateFor = (daysLeft: number, { name = 'app', ageDays = 400, issuer = authority } = {}) =>
  issueCertificate(issuer, { ...userLeafRequest(name), untilUnixMs: inDays(daysLeft) }, inDays(-ageDays));

async function startPort() {
  let day = 0;
  const certificates = new PresentedCertificates(() => inDays(day));
  const files = { ca: authority.certificate, cert: own.certificate, key: own.key };
  const texts = new ReloadableTlsPems(files);
  const server = createTlsServer(texts, { requestCert: true }, trackCertificateExpiry(texts, certificates));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const open = async ({ certificate: cert, key }: KeyPair) => {
    const client = connect({
      host: '127.0.0.1',
      port: (server.address() as AddressInfo).port,
      ca: files.ca,
      cert,
      key,
    });
    onTestFinished(() => void client.destroy());
    client.on('error', () => {});
    const [socket] = (await once(server, 'secureConnection')) as [TLSSocket];
    return socket.on('error', () => {});
  };
  return {
    certificates,
    open,
    visit: async (pair: KeyPair) => void (await once((await open(pair)).destroy(), 'close')),
    trust: (trust: object) => texts.replace({ ...files, trust: { ...EMPTY_TRUST_STORE, ...trust } }),
    dueOn(later: number) {
      day = later;
      return certificates
        .expiring()
        .flatMap(({ name, isDue, isOfCa }) => (isDue ? `${isOfCa ? 'CA of ' : ''}${name}` : []));
    },
  };
}

it("a node warns of an expiring or expired certificate on an open client connection, unless it is the management console's", async () => {
  const port = await startPort();
  await port.open(await certificateFor(100));
  await port.open(await certificateFor(100, { name: CONSOLE_USER }));
  expect([69, 71, 101].map((day) => port.dueOn(day))).toEqual([[], ['app'], ['app']]);
});

it("a node keeps a client certificate's expiry warning for a day after the client disconnects", async () => {
  const port = await startPort();
  await port.visit(await certificateFor(10));
  expect([port.dueOn(1), port.dueOn(1.1)]).toEqual([['app'], []]);
});

it("a node's warning of an expiring client certificate ends at its renewal, unless another client instance still uses the old one", async () => {
  const port = await startPort();
  const [old, renewed] = [await certificateFor(2), await certificateFor(400)];
  for (const expected of [[], ['app']]) {
    await port.visit(old);
    await port.visit(renewed);
    expect(port.dueOn(0)).toEqual(expected);
  }
  expect(port.dueOn(0.02)).toEqual([]);
});

it("a node's warning of an expiring client certificate ends when that is revoked, but not at other trust store changes", async () => {
  const port = await startPort();
  const pair = await certificateFor(2);
  await port.visit(pair);
  port.trust({});
  expect(port.dueOn(0)).toEqual(['app']);
  port.trust({ revoked: [{ serial: new X509Certificate(pair.certificate).serialNumber, issuer: null }] });
  expect(port.dueOn(0)).toEqual([]);
});

it('a node warns of a short-lived certificate only if a client presents it shortly before expiry', async () => {
  const port = await startPort();
  const pair = await certificateFor(2, { ageDays: 0 });
  await port.open(pair);
  expect([port.dueOn(0), port.dueOn(1.9)]).toEqual([[], []]);
  await port.visit(pair);
  expect(port.dueOn(1.9)).toEqual(['app']);
});

it('a node warns of a client CA that expires before the client certificate that it signed, until the CA is removed', async () => {
  const port = await startPort();
  const issuer = await createCertificateAuthority('c-bbbbbbbb', inDays(-3640));
  port.trust({ clientCas: [issuer.certificate] });
  await port.visit(await certificateFor(2, { issuer, ageDays: 0 }));
  expect(port.dueOn(0)).toEqual(['CA of app']);
  port.trust({});
  expect(port.dueOn(0)).toEqual([]);
});

it('a node keeps the warning for an expiring certificate among 2,000 short-lived ones', async () => {
  const port = await startPort();
  await port.visit(await certificateFor(2));
  const validity = () => ({ expiresAtUnixMs: inDays(1), dueAtUnixMs: inDays(0.9), isOfCa: false, isShortLived: true });
  for (let n = 0; n < 2000; n++)
    port.certificates.connected({ name: `pod-${n}`, address: '', serial: '', fingerprint: `${n}`, validity });
  expect([port.dueOn(0), port.certificates.expiring().length]).toEqual([['app'], 5]);
});
