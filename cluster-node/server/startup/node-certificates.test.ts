import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  type KeyPair,
  operatorLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { createTlsServer } from '../net/current-tls.ts';
import { NodeCertificates } from './node-certificates.ts';

const DAY_MS = 86_400_000;
const leafOf = (authority: KeyPair, atUnixMs = Date.now()) =>
  issueCertificate(authority, clientApiLeafRequest('n-aaaaaaaa', '127.0.0.1'), atUnixMs);
const endOf = ({ certificate }: KeyPair) => new X509Certificate(certificate).validToDate.getTime();

/** A server that echoes, on the certificates of a folder. */
async function serving(authority: KeyPair, leaf: KeyPair) {
  const dir = mkdtempSync(join(tmpdir(), 'synod-tls-'));
  const file = (name: string) => ({ path: join(dir, name), where: name });
  const write = (texts: Record<string, string>) => {
    for (const [name, text] of Object.entries(texts)) writeFileSync(join(dir, name), text);
  };
  write({ ca: authority.certificate, cert: leaf.certificate, key: leaf.key });
  const certificates = new NodeCertificates({
    peer: { ca: file('ca'), cert: file('cert'), key: file('key') },
    client: null,
  });
  const server = createTlsServer(certificates.peer, { requestCert: true, rejectUnauthorized: true }, (socket) =>
    socket.on('error', () => undefined).pipe(socket),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const heard: string[] = [];
  const poll = () =>
    certificates.poll({ onUsable: (isNew) => isNew && heard.push('new'), onUnusable: (why) => heard.push(why) });
  const connect = async (signer: KeyPair, more: tls.ConnectionOptions = {}) => {
    const { certificate: cert, key } = await issueCertificate(signer, operatorLeafRequest(), Date.now());
    const { port } = server.address() as AddressInfo;
    const socket = tls.connect({ host: '127.0.0.1', port, ca: authority.certificate, cert, key, ...more });
    onTestFinished(() => void socket.destroy());
    return socket.on('error', () => undefined);
  };
  onTestFinished(() => {
    server.close();
    rmSync(dir, { recursive: true });
  });
  return { certificates, write, poll, heard, connect };
}

function isServed(socket: tls.TLSSocket): Promise<boolean> {
  if (socket.destroyed) return Promise.resolve(false);
  socket.write('?');
  return new Promise((resolve) => socket.once('data', () => resolve(true)).once('close', () => resolve(false)));
}

describe('the certificates of a running node', () => {
  it('are replaced after they have expired, and open connections stay through a renewal', async () => {
    const authority = await createCertificateAuthority('c-aaaaaaaa', Date.now() - 2000 * DAY_MS);
    const node = await serving(authority, await leafOf(authority, Date.now() - 2000 * DAY_MS));
    expect(await isServed(await node.connect(authority))).toBe(false);
    const renew = async () => {
      const { certificate: cert, key } = await leafOf(authority);
      node.write({ cert, key });
      await node.poll();
      return cert;
    };
    const cert = await renew();
    expect({ ...node.certificates.peer }).toEqual({ ca: authority.certificate, cert, key: expect.any(String) });
    // This authority ends before the new certificate does.
    expect(node.certificates.loaded.expireAtUnixMs).toBe(endOf(authority));
    const open = await node.connect(authority);
    expect(await isServed(open)).toBe(true);
    await renew();
    await node.poll();
    expect(await isServed(open)).toBe(true);
    expect(node.heard).toEqual(['new', 'new']);
  });

  it('stay in use while the new certificate and key files do not fit together, which is reported only if it lasts', async () => {
    const authority = await createCertificateAuthority('c-aaaaaaaa', Date.now());
    const node = await serving(authority, await leafOf(authority));
    const before = node.certificates.loaded;
    const next = await leafOf(authority);
    node.write({ cert: next.certificate });
    await node.poll();
    await node.poll();
    expect(node.heard).toEqual([]);
    await node.poll();
    expect(node.heard).toEqual(['key is not the key of the certificate in cert']);
    expect(node.certificates.loaded).toEqual(before);
    expect(await isServed(await node.connect(authority))).toBe(true);
    node.write({ key: next.key });
    await node.poll();
    expect(node.certificates.loaded.digest).not.toBe(before.digest);
  });

  it('stay in use if the CA file is replaced by a foreign CA', async () => {
    const authority = await createCertificateAuthority('c-aaaaaaaa', Date.now());
    const node = await serving(authority, await leafOf(authority));
    node.write({ ca: (await createCertificateAuthority('c-bbbbbbbb', Date.now())).certificate });
    for (let polls = 0; polls < 3; polls++) await node.poll();
    expect(node.heard).toEqual(['no CA in ca has signed cert']);
    expect(await isServed(await node.connect(authority))).toBe(true);
  });

  it('end the connections and TLS sessions of a CA that is no longer trusted, and no others', async () => {
    const old = await createCertificateAuthority('c-aaaaaaaa', Date.now());
    const next = await createCertificateAuthority('c-aaaaaaaa', Date.now());
    const node = await serving(old, await leafOf(old));
    node.write({ ca: old.certificate + next.certificate });
    await node.poll();
    const [ofOld, ofNext] = [await node.connect(old), await node.connect(next)];
    expect([await isServed(ofOld), await isServed(ofNext)]).toEqual([true, true]);
    const session = ofOld.getSession();
    const leaf = await leafOf(next);
    node.write({ ca: next.certificate, cert: leaf.certificate, key: leaf.key });
    await node.poll();
    expect([await isServed(ofOld), await isServed(ofNext)]).toEqual([false, true]);
    expect(await isServed(await node.connect(old, { session, ca: next.certificate }))).toBe(false);
  });
});
