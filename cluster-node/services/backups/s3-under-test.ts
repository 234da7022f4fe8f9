/**
 * A bucket on loopback that refuses what AWS's documentation says S3 refuses. It has Object Lock, is outside the usual
 * region, takes only a temporary login, and checks signatures without the library that makes them.
 */
import { createHmac, hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';

export const S3_LOGIN = { accessKey: 'id', secretKey: 'hush-hush', sessionToken: 'token/+=' };
const REGION = 'eu-central-1';
const MIN_PART_BYTES = 5 * 2 ** 20;
const KEYS_IN_PAGE = 2;

type Answer = readonly [status: number, body?: string | Buffer, headers?: Record<string, string>];

export const refusal = (status: number, code: string, more = ''): Answer => [
  status,
  `<?xml version="1.0" encoding="UTF-8"?>\n \n<Error><Code>${code}</Code>${more}</Error>`,
];
const etagOf = (bytes: Buffer) => `"${hash('md5', bytes)}"`;

export class StrictS3 {
  readonly objects = new Map<string, Buffer>();
  readonly uploads = new Map<string, Buffer[]>();
  /** Gets "METHOD URL" of each valid request. `cut`: it is carried out, and the connection breaks within the answer. */
  interfere: (call: string) => Answer | 'cut' | false = () => false;
  isBucketInHost = false;
  /** The bucket's policy denies new objects without these headers. */
  requiredHeaders: Record<string, string> = {};
  port = 0;
  connections = 0;

  async start(): Promise<this> {
    const server = createServer((request, response) => void this.#serve(request, response)).listen(0, '127.0.0.1');
    server.on('connection', () => this.connections++);
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, 'listening');
    this.port = (server.address() as AddressInfo).port;
    return this;
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [url, body] = [new URL(request.url ?? '', 'http://here'), await buffer(request)];
    const early =
      checkLogin(request, url) ?? checkBody(request, body) ?? this.interfere(`${request.method} ${request.url}`);
    const [status, text = '', headers] = early && early !== 'cut' ? early : this.#answer(request, url, body);
    response.writeHead(status, headers);
    if (early === 'cut') response.write(text.slice(0, text.length / 2), () => request.socket.end());
    else response.end(text);
  }

  #answer({ method, headers }: IncomingMessage, { pathname, searchParams: query }: URL, body: Buffer): Answer {
    const [, bucket, ...names] = `${this.isBucketInHost ? '/bucket' : ''}${pathname}`.split('/');
    const key = names.join('/');
    if (bucket === '') return [200, '<ListAllMyBucketsResult/>'];
    if (bucket !== 'bucket') return refusal(404, 'NoSuchBucket');
    const createsObject = query.has('uploads') || (method === 'PUT' && !query.has('uploadId'));
    if (!createsObject && headers['x-amz-server-side-encryption']) return refusal(400, 'InvalidArgument');
    if (createsObject && Object.entries(this.requiredHeaders).some(([name, value]) => headers[name] !== value))
      return refusal(403, 'AccessDenied');
    if (key === '') return this.#list(query);
    if (query.has('uploads')) {
      this.uploads.set(`+${key}=`, []);
      return [200, `<InitiateMultipartUploadResult><UploadId>+${key}=</UploadId></InitiateMultipartUploadResult>`];
    }
    if (query.has('uploadId')) return this.#inParts(method, query, { key, body });
    if (method === 'PUT') this.objects.set(key, body);
    if (method === 'DELETE') this.objects.delete(key);
    if (method !== 'GET') return [method === 'PUT' ? 200 : 204];
    const [object, from] = [this.objects.get(key), /^bytes=(\d+)-$/.exec(headers.range ?? '')?.[1]];
    return object ? [from ? 206 : 200, object.subarray(Number(from ?? 0))] : refusal(404, 'NoSuchKey');
  }

  #list(query: URLSearchParams): Answer {
    const [prefix, after] = [query.get('prefix') ?? '', query.get('continuation-token')?.replace('&+=', '') ?? ''];
    const keys = [...this.objects.keys()]
      .filter((key) => key.startsWith(prefix) && !key.includes('/', prefix.length) && key > after)
      .sort();
    const page = keys.slice(0, KEYS_IN_PAGE);
    const contents = page
      .map((key) => `<Contents><Key>${key}</Key><Size>${this.objects.get(key)?.length}</Size></Contents>`)
      .join('');
    const more = `<IsTruncated>true</IsTruncated><NextContinuationToken>&amp;+=${page.at(-1)}</NextContinuationToken>`;
    return [200, `<ListBucketResult>${contents}${keys.length > page.length ? more : ''}</ListBucketResult>`];
  }

  #inParts(method: string | undefined, query: URLSearchParams, { key, body }: { key: string; body: Buffer }): Answer {
    const uploadId = query.get('uploadId') ?? '';
    const parts = this.uploads.get(uploadId);
    if (parts === undefined) return refusal(404, 'NoSuchUpload');
    if (method === 'PUT') {
      const number = Number(query.get('partNumber'));
      if (!(number >= 1 && number <= 10_000)) return refusal(400, 'InvalidArgument');
      parts[number - 1] = body;
      return [200, '', { etag: etagOf(body) }];
    }
    if (method === 'POST') {
      const named = String(body).match(/(?<=<(PartNumber|ETag)>)[^<]*/g);
      if (named?.join() !== parts.flatMap((part, at) => [at + 1, etagOf(part)]).join())
        return refusal(400, 'InvalidPart');
      if (parts.slice(0, -1).some(({ length }) => length < MIN_PART_BYTES)) return refusal(400, 'EntityTooSmall');
      this.objects.set(key, Buffer.concat(parts));
    }
    this.uploads.delete(uploadId);
    return method === 'POST' ? [200, '<CompleteMultipartUploadResult/>'] : [204];
  }
}

function checkLogin({ method, headers }: IncomingMessage, { pathname, searchParams }: URL): Answer | null {
  const [, scope = '', signed = '', signature] =
    /^AWS4-HMAC-SHA256 Credential=id\/(\S+), SignedHeaders=(\S+), Signature=(\w+)$/.exec(headers.authorization ?? '') ??
    [];
  if (scope.split('/')[1] !== REGION) return refusal(400, 'AuthorizationHeaderMalformed', `<Region>${REGION}</Region>`);
  if (headers['x-amz-security-token'] !== S3_LOGIN.sessionToken) return refusal(403, 'InvalidAccessKeyId');
  const names = signed.split(';');
  if (Object.keys(headers).some((name) => /^(host$|x-amz-)/.test(name) && !names.includes(name)))
    return refusal(403, 'AccessDenied');
  const query = [...searchParams].map(([name, value]) => `${name}=${encodeURIComponent(value)}`).sort();
  const lines = names.map((name) => `${name}:${String(headers[name])}`);
  const canonical = [method, pathname, query.join('&'), ...lines, '', signed, headers['x-amz-content-sha256']];
  const text = ['AWS4-HMAC-SHA256', headers['x-amz-date'], scope, hash('sha256', canonical.join('\n'))].join('\n');
  let key = Buffer.from(`AWS4${S3_LOGIN.secretKey}`);
  for (const step of [...scope.split('/'), text]) key = createHmac('sha256', key).update(step).digest();
  return key.toString('hex') === signature ? null : refusal(403, 'SignatureDoesNotMatch');
}

function checkBody({ method, headers }: IncomingMessage, body: Buffer): Answer | null {
  if (headers['transfer-encoding']) return refusal(501, 'NotImplemented');
  if (headers['x-amz-content-sha256'] !== hash('sha256', body)) return refusal(400, 'XAmzContentSHA256Mismatch');
  if (headers['content-md5'] === undefined) return method === 'PUT' ? refusal(400, 'InvalidRequest') : null;
  return headers['content-md5'] === hash('md5', body, 'base64') ? null : refusal(400, 'BadDigest');
}
