import { expect, onTestFinished, test } from 'vitest';
import { createClientServer } from '../../../../../cluster-node/server/api/client-server.ts';
import { SingleMachinePort } from '../../../../../test/fixtures/etcd/single-machine-port.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  type KeyPair,
  operatorLeafRequest,
} from '../../../state/certificates/certificates.ts';
import { probeClientPorts } from './ask-ports.ts';

const YEAR_MS = 366 * 86_400_000;
const address = '127.0.0.1';

test('the check of client ports before a disaster recovery does not take a node with an expired certificate or another CA to be down', async () => {
  const [nowUnixMs, thenUnixMs] = [Date.now(), Date.now() - 6 * YEAR_MS];
  const authority = await createCertificateAuthority('c-aaaaaaaa', thenUnixMs);
  const start = async (name: string, signer: KeyPair, atUnixMs: number) => {
    const { certificate: cert, key } = await issueCertificate(
      signer,
      clientApiLeafRequest('n-aaaaaaaa', address),
      atUnixMs,
    );
    const server = createClientServer(new SingleMachinePort(), { ca: signer.certificate, cert, key });
    const clientPort = await server.listen({ host: address, port: 0 });
    return { name, address, clientPort, close: () => server.close(10) };
  };
  const running = [
    await start('well', authority, nowUnixMs),
    await start('expired', authority, thenUnixMs),
    await start('left out', await createCertificateAuthority('c-aaaaaaaa', nowUnixMs), nowUnixMs),
  ];
  for (const { close } of running) onTestFinished(close);
  const down = await start('down', authority, nowUnixMs);
  await down.close();
  const { certificate: cert, key } = await issueCertificate(authority, operatorLeafRequest(), nowUnixMs);
  expect(await probeClientPorts([...running, down], { ca: authority.certificate, cert, key })).toEqual({
    serving: ['well'],
    unasked: ['expired', 'left out'],
  });
});
