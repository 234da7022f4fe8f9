/** Which certificates the client port accepts, and which user name it reads from them. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { createTlsAdmission } from '../../../cluster-node/server/api/identity/tls-admission.ts';
import { commonNameOf } from '../../../cluster-node/server/api/identity/caller.ts';
import { CONSOLE_USER } from '../../../cluster-node/shared/contract/clients/console-user.ts';
import { ReloadableTlsPems, createTlsServer } from '../../../cluster-node/server/net/current-tls.ts';
import { AS_CLIENT, Company } from '../../fixtures/company-ca.ts';

const dir = mkdtempSync(join(tmpdir(), 'synod-admission-'));
afterAll(() => rmSync(dir, { recursive: true }));
const company = new Company(dir)
  .make('own')
  .make('root', { serial: '1' })
  .make('policy', { by: 'root', serial: '2' })
  .make('staff', { by: 'policy', serial: '3' })
  .make('sibling', { by: 'root', serial: '4' })
  .make('ann', { by: 'staff', subject: '/CN=Users/CN=ann', extensions: AS_CLIENT })
  .make('eve', { by: 'staff', subject: `/CN=eve/CN=${CONSOLE_USER}`, extensions: AS_CLIENT });
const pem = (name: string) => company.text(`${name}.pem`);

async function portFor(clientCa: string) {
  const textsWith = (...serials: string[]) => ({
    ca: pem('own'),
    cert: pem('own'),
    key: company.text('own.key'),
    trust: { roots: [], clientCas: [pem(clientCa)], revoked: serials.map((serial) => ({ serial, issuer: null })) },
  });
  const texts = new ReloadableTlsPems(textsWith());
  const refusals: string[] = [];
  const members = new Set(['n-aaaaaaaa']);
  const { admits, recheck } = createTlsAdmission(texts, {
    onRefused: (_, why) => void refusals.push(why),
    isMember: (nodeId) => members.has(nodeId),
  });
  const server = createTlsServer(texts, { requestCert: true }, (socket) => {
    if (admits(socket.on('error', () => undefined))) socket.write(commonNameOf(socket));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  let session: Buffer | undefined;
  /** Resumes the last session if it can, and stays connected. Returns the client's name, or null if it is refused. */
  const connect = (...chain: string[]) => {
    const files = { cert: chain.map(pem).join(''), key: company.text(`${chain[0]}.key`) };
    const socket = tls.connect({ host: '127.0.0.1', port, ...files, session, rejectUnauthorized: false });
    socket.on('session', (next) => (session = next)).on('error', () => undefined);
    onTestFinished(() => void socket.destroy());
    return new Promise((resolve) =>
      socket
        .setEncoding('utf8')
        .on('data', resolve)
        .on('close', () => resolve(null)),
    );
  };
  const removeMembers = () => {
    members.clear();
    recheck();
  };
  return { connect, refusals, removeMembers, revoke: (serial: string) => texts.replace(textsWith(serial)) };
}

it("the client port takes a certificate's last common name as the user, and refuses the name reserved for the admin console", async () => {
  const { connect } = await portFor('staff');
  expect([await connect('eve'), await connect('ann')]).toEqual([null, 'ann']);
});

it.each([
  ['/CN=Müller, Ann \\\\41', 'Müller, Ann \\41'],
  ['/O=a+CN=ann', 'ann'],
  ['/CN=ann/O=a \\+ CN=root\nCN=root', 'ann'],
])('the client port reads the right common name from the subject %j', async (subject, name) => {
  company.make('odd', { by: 'staff', subject, extensions: AS_CLIENT });
  expect(await (await portFor('staff')).connect('odd')).toBe(name);
});

it.each([
  ['staff', '3', ['ann']],
  ['root', '3', ['ann', 'staff', 'policy']],
  ['root', '2', ['ann', 'sibling', 'policy', 'staff']],
  ['root', '1', ['ann', 'staff', 'policy']],
])('with the client CA %s, revoking the CA serial %s refuses the clients below it', async (clientCa, serial, chain) => {
  const { connect, refusals, revoke } = await portFor(clientCa);
  revoke('4');
  expect([await connect(...chain), await connect(...chain)]).toEqual(['ann', 'ann']);
  revoke(serial);
  expect(refusals).toEqual(['revoked', 'revoked']);
  expect([await connect(...chain), await connect(...chain)]).toEqual([null, null]);
});

it.each([
  ['/CN=n-aaaaaaaa', 'DNS:db1'],
  ['/CN=db1', 'URI:synod:n-aaaaaaaa'],
])('the client port admits the node certificate %s only while the node is a member', async (subject, name) => {
  company.make('node', { by: 'own', subject, extensions: [...AS_CLIENT, `subjectAltName=${name}`] });
  const { connect, refusals, removeMembers } = await portFor('staff');
  expect(await connect('node')).toBe(subject.slice('/CN='.length));
  removeMembers();
  expect([await connect('node'), await connect('ann'), refusals]).toEqual([null, 'ann', []]);
});
