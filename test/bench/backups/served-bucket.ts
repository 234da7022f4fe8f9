/** A read-only bucket in memory, with TLS on loopback. It checks no signature, so a benchmark measures the client. */
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { clientApiLeaf, createAuthority, issue } from '../../../electron/engine/state/certificates/certificates.ts';
import type { StoreFile } from '../../fixtures/recorded-log.ts';

const KEYS_PER_PAGE = 1000;

export async function serveBucket(files: readonly StoreFile[]) {
  const objects = new Map(files.map(({ name, bytes }) => [`/bucket/${name}`, bytes]));
  const list = (query: URLSearchParams) => {
    const [prefix, from] = [query.get('prefix') ?? '', Number(query.get('continuation-token'))];
    const found = files.filter(({ name }) => name.startsWith(prefix) && !name.includes('/', prefix.length));
    const to = from + KEYS_PER_PAGE;
    const page = found
      .slice(from, to)
      .map(({ name, bytes }) => `<Contents><Key>${name}</Key><Size>${bytes.length}</Size></Contents>`);
    const more = `<IsTruncated>${to < found.length}</IsTruncated><NextContinuationToken>${to}</NextContinuationToken>`;
    return `<ListBucketResult>${page.join('')}${more}</ListBucketResult>`;
  };
  const authority = await createAuthority('c-bucket01', Date.now());
  const { certificate: cert, key } = await issue(authority, clientApiLeaf('n-bucket01', '127.0.0.1'), Date.now());
  const server = createServer({ cert, key }, ({ url = '' }, response) => {
    const [path = '', query] = url.split('?');
    const body = query === undefined ? objects.get(path) : list(new URLSearchParams(query));
    response.statusCode = body === undefined ? 404 : 200;
    response.end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}/bucket`,
    ca: authority.certificate,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}
