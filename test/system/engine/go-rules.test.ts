/** Chains that OpenSSL accepts. Synod must import exactly those that etcdctl accepts too. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { afterAll, expect, it } from 'vitest';
import { findIssuer, issueUnderIntermediate } from '../../../electron/engine/state/certificates/issuer.ts';
import { AS_AUTHORITY, Company } from '../../fixtures/company-ca.ts';

const dir = mkdtempSync(join(tmpdir(), 'synod-go-'));
const company = new Company(dir).make('ec', { key: 'p384' }).make('rsa', { key: 'rsa' });
afterAll(() => rmSync(dir, { recursive: true }));

type Wanted = NonNullable<Parameters<Company['make']>[1]>;
/** Makes the intermediate `sub`, and returns the names of the authorities above it. */
type Make = () => string[];

const sub =
  (wanted: Wanted): Make =>
  () => {
    company.make('sub', { by: 'ec', ...wanted });
    return [wanted.by ?? 'ec'];
  };
const under =
  (root: Wanted): Make =>
  () => {
    company.make('root', root);
    return sub({ by: 'root' })();
  };
const having = (...lines: string[]) => ({ extensions: [...AS_AUTHORITY, ...lines] });
const pss = (salt: string) =>
  sub({ by: 'rsa', options: ['-sigopt', 'rsa_padding_mode:pss', '-sigopt', `rsa_pss_saltlen:${salt}`] });
const ON_SUBJECT = 'permitted;dirName:part\n[part]\nO=Example';

/** Signs `name` again, with the string types that were usual before UTF-8. */
const inOldStrings =
  (name: string, subject: string, signing: Wanted): Make =>
  () => {
    const above = under({})();
    writeFileSync(company.path('old.cnf'), '[req]\nstring_mask=default\ndistinguished_name=none\n[none]');
    company.openssl(
      'req',
      '-new',
      '-utf8',
      '-config',
      'old.cnf',
      '-key',
      `${name}.key`,
      '-subj',
      subject,
      '-out',
      `${name}.csr`,
    );
    company.sign(name, signing);
    return above;
  };

const afterNewKey: Make = () => {
  company.make('root', { extensions: ['basicConstraints=CA:TRUE,pathlen:1'] });
  company.make('next', { by: 'root', subject: '/O=Example/CN=root' });
  return [...sub({ by: 'next' })(), 'root'];
};

async function isAcceptedByEtcdctl(above: string[]): Promise<boolean> {
  const leaf = { commonName: 'a node', hosts: ['127.0.0.1'], uris: [], usages: ['server'] } as const;
  const { certificate: cert, key } = await issueUnderIntermediate(issuerOf(above), leaf, Date.now());
  const server = tls.createServer({ cert, key, ALPNProtocols: ['h2'] }, (socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const options = ['--cacert', company.path(`${above.at(-1)}.pem`), '--dial-timeout=60s', '--command-timeout=60s'];
  const client = spawn('etcdctl', ['--endpoints', endpoint, ...options, 'get', 'a'], { stdio: 'ignore' });
  const refused = Promise.race([once(server, 'tlsClientError'), once(client, 'exit')]).then(() => false);
  return Promise.race([once(server, 'secureConnection').then(() => true), refused]).finally(() => {
    client.kill();
    server.close();
  });
}

function issuerOf(above: string[]) {
  return { chain: ['sub', ...above].map((name) => company.text(`${name}.pem`)), key: company.text('sub.key') };
}

function imported(above: string[]) {
  const { chain, key } = issuerOf(above);
  return findIssuer(chain, { key, nowUnixMs: Date.now() });
}

it.each<[string, Make]>([
  ['a constraint on the subject that is not critical', sub(having(`nameConstraints=${ON_SUBJECT}`))],
  ['usual constraints', sub(having('nameConstraints=critical,permitted;DNS:.a.test,permitted;IP:127.0.0.0/255.0.0.0'))],
  ['a policy that is demanded further down', sub(having('policyConstraints=requireExplicitPolicy:2'))],
  ['RSA-PSS', pss('digest')],
  ['a root that signed itself with SHA-1', under({ options: ['-sha1'] })],
  ['Ed25519', under({ key: 'ed25519' })],
  ['old string types', inOldStrings('sub', '/O=Müller & Co/OU=Łódź/CN=a_b', { by: 'root' })],
])('a CA chain with %s is imported, and etcdctl accepts it too', async (_, make) => {
  const above = make();
  await expect(imported(above)).resolves.toEqual(issuerOf(above));
  expect(await isAcceptedByEtcdctl(above)).toBe(true);
});

it.each<[string, Make]>([
  ['CN=sub has a critical name constraint', sub(having(`nameConstraints=critical,${ON_SUBJECT}`))],
  ['CN=root has a critical name constraint', under(having(`nameConstraints=critical,${ON_SUBJECT}`))],
  ['cannot parse', sub(having('nameConstraints=excluded;DNS:a.test.'))],
  ['cannot parse', sub(having('nameConstraints=excluded;IP:10.0.0.0/255.0.255.0'))],
  ['cannot parse', sub(having('nameConstraints=permitted;email:@a.test'))],
  ['critical extension 2.16.840.1.113730.1.1', sub(having('nsCertType=critical,sslCA'))],
  ['critical extension subjectAltName', sub(having('subjectAltName=critical,RID:1.2.3'))],
  ['key type', under({ key: 'brainpool' })],
  ['an algorithm', under({ key: 'ed448' })],
  ['an algorithm', sub({ options: ['-sha224'] })],
  ['RSA-PSS', pss('max')],
  ['encodes its name differently', inOldStrings('root', '/O=Example/CN=root', {})],
  ['no basicConstraints', under({ extensions: ['keyUsage=keyCertSign'] })],
  ['too few CAs', afterNewKey],
  ['not meant for TLS servers', sub(having('extendedKeyUsage=msSGC'))],
  ['relative name', sub(having('crlDistributionPoints=point\n[point]\nrelativename=part\n[part]\nCN=list'))],
])('a CA chain that etcdctl rejects is refused with "%s" (%#)', async (says, make) => {
  const above = make();
  await expect(imported(above)).rejects.toThrow(says);
  expect(await isAcceptedByEtcdctl(above)).toBe(false);
});

it.each<[string, Make]>([
  ['inhibitAnyPolicy', sub(having('inhibitAnyPolicy=critical,0'))],
  ['requires a certificate policy', sub(having('policyConstraints=requireExplicitPolicy:1'))],
  ['negative serial', sub({ serial: '-5' })],
  ['a duplicate extension or policy', sub(having('certificatePolicies=1.2.3,1.2.3'))],
])('a CA chain that only some Go releases accept is refused with "%s"', async (says, make) => {
  await expect(imported(make())).rejects.toThrow(says);
});
