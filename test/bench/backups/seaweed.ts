/** SeaweedFS as S3 on loopback or in a lab, with TLS under an authority of its own and one login. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import aws4 from 'aws4';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';

export async function startSeaweed(program: string, folder: string, address = '127.0.0.1') {
  const at = (name: string) => join(folder, name);
  mkdirSync(folder);
  const login = { accessKey: 'synod', secretKey: randomBytes(20).toString('hex') };
  const authority = await createCertificateAuthority('c-seaweed1', Date.now());
  const leaf = await issueCertificate(authority, clientApiLeafRequest('n-seaweed1', address), Date.now());
  const identities = [{ name: 'synod', credentials: [login], actions: ['Admin', 'Read', 'Write', 'List'] }];
  const files = {
    ca: authority.certificate,
    cert: leaf.certificate,
    key: leaf.key,
    s3: JSON.stringify({ identities }),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(at(name), text);
  const ports = await freePorts(8);
  const portOptions = ['s3', 'master', 'volume', 'filer']
    .flatMap((part) => [`${part}.port`, `${part}.port.grpc`])
    .map((name, index) => `-${name}=${ports[index]}`);
  const words = [
    'server',
    '-s3',
    `-dir=${folder}`,
    `-ip=${address}`,
    `-ip.bind=${address}`,
    ...portOptions,
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=2048',
    '-volume.max=32',
    '-s3.port.iceberg=0',
    `-s3.config=${at('s3')}`,
    `-s3.cert.file=${at('cert')}`,
    `-s3.key.file=${at('key')}`,
    `-s3.localSocket=${at('s3.sock')}`,
    `-filer.localSocket=${at('filer.sock')}`,
  ];
  const launch = () => spawn(program, words, { cwd: folder, stdio: 'ignore' });
  let server = launch();
  await once(server, 'spawn');
  const host = `${address}:${ports[0]}`;
  const makeBucket = async () => {
    const credentials = { accessKeyId: login.accessKey, secretAccessKey: login.secretKey };
    const { headers } = aws4.sign({ service: 's3', host, method: 'PUT', path: '/backups' }, credentials);
    const asked = request(`https://${host}/backups`, { method: 'PUT', headers, ca: files.ca }).end();
    const [response] = await once(asked, 'response');
    return response.resume().statusCode === 200;
  };
  const kill = () => void server.kill('SIGKILL');
  await until('SeaweedFS', makeBucket, 120_000).catch((error: unknown) => {
    kill();
    throw error;
  });
  /** It keeps its data for `start`. */
  const stop = async () => void (server.kill() && (await once(server, 'exit')));
  const start = () => once((server = launch()), 'spawn');
  return { ...login, url: `https://${host}/backups`, caPath: at('ca'), stop, start, [Symbol.dispose]: kill };
}
