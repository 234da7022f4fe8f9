/** Intermediates as openssl makes them. openssl also judges what Synod signs with them. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { certificateFileText } from '../../../electron/contract/changes/cas.ts';
import { signingRefusalsForMove } from '../../../electron/engine/changes/install/cluster/planned-cas.ts';
import { isIssuedFor } from '../../../electron/engine/state/certificates/certificates.ts';
import {
  clientCasIn,
  EMPTY_CLIENT_TRUST,
  planClientTrustChange,
} from '../../../electron/engine/state/certificates/client-trust.ts';
import { ClusterTlsKeys } from '../../../electron/engine/state/certificates/cluster-keys.ts';
import { issueUnderIntermediate, whyCannotSign } from '../../../electron/engine/state/certificates/issuer.ts';
import { CaStore } from '../../../electron/engine/state/certificates/ca-store.ts';
import { certificateExpiry } from '../../../electron/engine/state/certificates/validity.ts';
import { failureOf } from '../../../electron/engine/state/failures/failure.ts';
import { foundingMemberFields } from '../../../electron/engine/state/store/records.ts';
import { AS_AUTHORITY, AS_CLIENT, Company } from '../../fixtures/company-ca.ts';

const dir = mkdtempSync(join(tmpdir(), 'synod-cas-'));
const company = new Company(join(dir, 'company'));
const cas = new CaStore({ dir: join(dir, 'cas'), clock: Date.now });
const file = (name: string) => certificateFileText(readFileSync(company.path(name)));
const add = (name: string, files: string[], passphrase: string | null = null) =>
  cas.add({ name, files: files.map(file), passphrase });
const refusal = (work: Promise<unknown>) => work.then(String, (error: unknown) => failureOf(error).message);

const clusterId = 'c-aaaaaaaa';
const node = { nodeId: 'n-aaaaaaaa', name: 'node-1', memberSlot: 1, peerPort: 1, clientPort: 2 };
const member = {
  ...node,
  ...foundingMemberFields,
  clusterId,
  hostId: 'h-aaaaaaaa',
  address: 'a.example.test',
  dataFolder: null,
};

function verified(certificate: string, host: string): string {
  writeFileSync(company.path('leaf.pem'), certificate);
  const strict = ['-x509_strict', '-purpose', 'sslserver', '-verify_hostname', host];
  return company.openssl('verify', ...strict, '-CAfile', 'root.pem', '-untrusted', 'leaf.pem', 'leaf.pem').trim();
}

async function signedBy(name: string, host = 'a.example.test'): Promise<string> {
  const leaf = { commonName: 'n-aaaaaaaa', hosts: [host], uris: [], usages: ['server'] } as const;
  return (await issueUnderIntermediate(cas.get(name), leaf, Date.now())).certificate;
}

beforeAll(() => {
  company.make('root').make('policy', { by: 'root', key: 'p384', days: 100 });
  const extensions = [...AS_AUTHORITY, 'subjectKeyIdentifier=01:02:03:04'];
  company.make('rsa', {
    by: 'policy',
    key: 'rsa',
    subject: '/DC=test/DC=example/O=Müller, Inc./CN=Issuing',
    extensions,
  });
  company.make('ec', { by: 'root' }).make('ann', { by: 'ec', extensions: AS_CLIENT, serial: '7' });
});
afterAll(() => rmSync(dir, { recursive: true }));

describe('an intermediate CA', () => {
  it('is read from PKCS #7, DER and an encrypted key, and issues nothing that outlasts its chain', async () => {
    const chain = ['-certfile', 'root.pem', '-certfile', 'policy.pem'];
    company.openssl('crl2pkcs7', '-nocrl', ...chain, '-outform', 'DER', '-out', 'chain.p7b');
    company.openssl('x509', '-in', 'rsa.pem', '-outform', 'DER', '-out', 'rsa.cer');
    company.openssl(
      'rsa',
      '-in',
      'rsa.key',
      '-traditional',
      '-aes128',
      '-passout',
      'pass:sesame',
      '-out',
      'locked.key',
    );
    const files = ['chain.p7b', 'locked.key', 'rsa.cer'];
    expect(await refusal(add('windows', files))).toBe('The key is encrypted.');
    expect(await refusal(add('windows', files, 'wrong'))).toBe('The passphrase does not decrypt the key.');
    expect((await add('windows', files, 'sesame')).signed).toMatchObject({ root: 'O=Example, CN=root' });
    const leaf = await signedBy('windows');
    expect(verified(leaf, 'a.example.test')).toBe('leaf.pem: OK');
    expect(certificateExpiry(leaf)).toBe(certificateExpiry(company.text('policy.pem')));
  });

  it('is read from a PKCS #7 file that ends with a newline', async () => {
    company.openssl('crl2pkcs7', '-nocrl', '-certfile', 'root.pem', '-outform', 'DER', '-out', 'padded.p7b');
    writeFileSync(company.path('padded.p7b'), '\r\n', { flag: 'a' });
    expect((await add('padded', ['padded.p7b', 'ec.pem', 'ec.key'])).signed).toMatchObject({
      root: 'O=Example, CN=root',
    });
  });

  it('is read with a DER key in traditional or encrypted PKCS #8 form', async () => {
    const asDer = ['-in', 'ec.key', '-outform', 'DER', '-out'];
    company.openssl('ec', ...asDer, 'short.der');
    company.openssl('pkcs8', '-topk8', '-passout', 'pass:sesame', ...asDer, 'locked.der');
    expect((await add('short', ['ec.pem', 'root.pem', 'short.der'])).signed).not.toBeNull();
    const files = ['ec.pem', 'root.pem', 'locked.der'];
    expect(await refusal(add('locked', files))).toBe('The key is encrypted.');
    expect((await add('locked', files, 'sesame')).signed).not.toBeNull();
  });

  it("is read from Vault's JSON", async () => {
    const [key, certificate, root] = ['policy.key', 'policy.pem', 'root.pem'].map((name) => company.text(name));
    const files = [JSON.stringify({ data: { ca_chain: [root, certificate], certificate, private_key: key } })];
    await cas.add({ name: 'vault', files, passphrase: null });
    expect(verified(await signedBy('vault'), 'a.example.test')).toBe('leaf.pem: OK');
  });

  it('is obtained through a certificate signing request, and signs only within its name constraints', async () => {
    const asked = { name: 'asked', subject: '/O=Example, Inc./CN=Orders CA', keyType: 'ec' } as const;
    writeFileSync(company.path('asked.csr'), await cas.request(asked));
    expect(company.openssl('req', '-in', 'asked.csr', '-verify', '-noout', '-text')).toContain('CA:TRUE, pathlen:0');
    expect(() => cas.get('asked')).toThrow('No certificate has been imported for the signing request asked yet');
    const permitted =
      'nameConstraints=permitted;DNS:example.test,permitted;IP:10.0.0.0/255.0.0.0,permitted;dirName:part';
    company.sign('asked', { by: 'root', extensions: [...AS_AUTHORITY, permitted, '[part]', 'O=Example, Inc.'] });
    await add('asked', ['root.pem', 'asked.pem']);
    expect(verified(await signedBy('asked'), 'a.example.test')).toBe('leaf.pem: OK');
    const why = (...hosts: string[]) => whyCannotSign(cas.get('asked'), { hosts, nowUnixMs: Date.now() });
    expect(await why('a.example.test', '10.1.2.3')).toBeNull();
    expect((await why('a.example.test', 'b.test', '192.0.2.1'))?.message).toContain(
      'not allowed to sign for b.test and 192.0.2.1',
    );
  });

  it("must have name constraints that permit a moved node's new address, unless the node's address for clients stays the same", async () => {
    company.make('narrow', { by: 'root', extensions: [...AS_AUTHORITY, 'nameConstraints=permitted;DNS:example.test'] });
    await add('narrow', ['narrow.pem', 'narrow.key', 'root.pem']);
    const [issuer, before] = [cas.get('narrow'), { address: 'a.example.test' }];
    const at = { before, tlsSans: [], nowUnixMs: Date.now() };
    const movedTo = (address: string) => ({ ...at, moved: { address, formerAddresses: [before.address] } });
    expect(await signingRefusalsForMove(issuer, movedTo('b.example.test'))).toEqual([]);
    expect(JSON.stringify(await signingRefusalsForMove(issuer, movedTo('b.test')))).toContain(
      'is not allowed to sign for b.test',
    );
    const forPeers = { address: 'b.test', clientAddress: before.address };
    expect(await signingRefusalsForMove({ ...issuer, key: null }, { ...at, moved: forPeers })).toEqual([]);
  });

  it('signs for localhost only while that is a configured extra name', async () => {
    await add('ec', ['ec.pem', 'ec.key', 'root.pem']);
    const keysWith = (...tlsSans: string[]) => {
      const stored = () => ({ name: 'orders', lifecycle: 'provisioned' as const, settings: { tlsSans } });
      return new ClusterTlsKeys({ clustersDir: join(dir, 'local'), clusterId, clock: Date.now, stored });
    };
    keysWith().issuers.begin(cas.get('ec'));
    for (const tlsSans of [[], ['localhost'], []]) {
      const { client } = await keysWith(...tlsSans).ofNode(member);
      expect(isIssuedFor(client.certificate, 'localhost')).toBe(tlsSans.length > 0);
      expect((await keysWith(...tlsSans).known(member))?.client).toEqual(client);
    }
  });

  it('that is incomplete or unusable is refused with the reason', async () => {
    company.make('mail', { by: 'root', extensions: [...AS_AUTHORITY, 'extendedKeyUsage=emailProtection'] });
    company.make('outside', {
      by: 'root',
      extensions: [...AS_AUTHORITY, 'nameConstraints=permitted;dirName:part\n[part]\nO=Other'],
    });
    company.openssl('pkcs12', '-export', '-in', 'ec.pem', '-inkey', 'ec.key', '-passout', 'pass:x', '-out', 'ec.pfx');
    const reasons: [string[], string][] = [
      [['rsa.pem', 'rsa.key', 'root.pem'], 'O=Example, CN=policy, which signed'],
      [['ec.pem', 'root.pem'], 'no key'],
      [['ec.pem', 'root.pem', 'ann.key'], 'None of the certificates'],
      [['ann.pem', 'ann.key', 'ec.pem', 'root.pem'], 'is not allowed to sign certificates'],
      [['mail.pem', 'mail.key', 'root.pem'], 'not meant for TLS servers'],
      [['outside.pem', 'outside.key', 'root.pem'], 'Clients would refuse'],
      [['ec.pfx'], 'PKCS #12'],
      [['ec.pem', 'ec.csr'], 'File 2 of 2 has no certificate'],
    ];
    for (const [files, reason] of reasons) expect(await refusal(add('bad', files))).toContain(reason);
    expect(cas.list().map(({ name }) => name)).not.toContain('bad');
  });

  it('is added and removed by CA rotations, and clients can verify the nodes in every phase', async () => {
    await add('ec', ['ec.pem', 'ec.key', 'root.pem']);
    const keys = new ClusterTlsKeys({ clustersDir: dir, clusterId, clock: Date.now });
    await keys.ensure();
    for (const issuer of [cas.get('ec'), null]) {
      let rotation = await keys.beginRotation({ authority: 'new', issuer });
      await keys.rotation.share(rotation);
      await keys.issuers.share();
      writeFileSync(company.path('handed.pem'), readFileSync(keys.access().ca));
      for (; rotation.phase !== 'settle'; rotation = await keys.rotation.advance(rotation)) {
        writeFileSync(company.path('leaf.pem'), (await keys.ofNode(member)).client.certificate);
        expect(company.openssl('verify', '-CAfile', 'handed.pem', '-untrusted', 'leaf.pem', 'leaf.pem')).toContain(
          'OK',
        );
      }
      await keys.rotation.settle([member.nodeId]);
      await keys.issuers.share();
      const own = (await keys.known(member))?.authority;
      expect(readFileSync(keys.access().ca, 'utf8')).toBe(issuer === null ? own : company.text('root.pem'));
    }
  });
});

describe('a change of the trusted client certificates', () => {
  const facts = { cluster: 'orders', before: EMPTY_CLIENT_TRUST, authorities: [], issued: [], nowUnixMs: Date.now() };

  it('trusts only the lowest authority of a chain', async () => {
    const chain = company.text('root.pem') + company.text('ec.pem') + company.text('ann.pem');
    expect(await clientCasIn([chain], Date.now())).toEqual([company.text('ec.pem')]);
    expect(await refusal(clientCasIn([file('ann.pem')], Date.now()))).toContain('is not a CA');
  });

  it("warns that revoking a CA's serial locks out all its clients, and refuses to revoke the cluster's own CA", async () => {
    const serial = company.openssl('x509', '-in', 'ec.pem', '-noout', '-serial');
    const [change, known] = [{ kind: 'revokeSerial', serial } as const, [company.text('ec.pem')]];
    const { warnings } = await planClientTrustChange(change, { ...facts, before: { clientCas: known, revoked: [] } });
    expect(warnings.join()).toContain('CN=ec. All its clients will be refused');
    expect(await refusal(planClientTrustChange(change, { ...facts, authorities: known }))).toContain(
      'of orders itself',
    );
  });

  it('stores a short revoked serial number with its issuer, and only once', async () => {
    const change = { kind: 'revokeFile', file: file('ann.pem') } as const;
    const { after } = await planClientTrustChange(change, facts);
    expect(after.revoked).toMatchObject([{ serial: '7', issuer: 'O=Example\nCN=ec', name: 'ann' }]);
    expect((await planClientTrustChange(change, { ...facts, before: after })).after).toEqual(after);
    expect(await refusal(planClientTrustChange({ kind: 'revokeSerial', serial: 'ann' }, facts))).toContain(
      'not a serial number',
    );
  });
});
