/** Signs requests to S3, retries transient failures, and learns the bucket's region. It follows no redirect. */
import { hash } from 'node:crypto';
import type { Agent, IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import aws4 from 'aws4';
import {
  type DestinationWithLogin,
  StoreError,
  type MissingBackupSetting,
} from '../../shared/contract/services/backup-jobs.ts';
import { s3DestinationSchema } from '../../shared/contract/services/backups.ts';
import type { OutboundFailureCause } from '../../shared/contract/services/outbound.ts';
import { OutboundError, outboundErrorOf } from '../../server/net/outbound-error.ts';
import { createHttpConnectionPool, sendOutboundRequest } from '../../server/net/outbound-http.ts';
import { s3RegionalHostname, s3RegionOf } from './s3-address.ts';
import { readBoundedText } from './store.ts';

const PAUSES_MS = [200, 500, 1000, 2000, 4000];
const PASSING_STATUSES = new Set([408, 429, 500, 502, 503, 504]);
const PASSING_CODES = new Set([
  'InternalError',
  'SlowDown',
  'ServiceUnavailable',
  'RequestTimeout',
  'OperationAborted',
]);
const LOGIN_CODES = new Set(['InvalidAccessKeyId', 'SignatureDoesNotMatch', 'ExpiredToken', 'InvalidToken']);
const LACKS: Partial<Record<OutboundFailureCause, MissingBackupSetting>> = {
  untrusted: 'ca',
  unknownName: 'route',
  unreachable: 'route',
  proxyUnreachable: 'proxy',
  proxyLogin: 'proxy',
  proxyRefused: 'proxy',
};
const MAX_ANSWER_BYTES = 8 * 2 ** 20;
const MAX_MESSAGE_LENGTH = 500;
const CHUNK_BYTES = 2 ** 18;
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

export type S3Destination = Extract<DestinationWithLogin, { kind: 's3' }>;

export interface S3ClientDeps {
  /** Bytes have moved, in either direction. */
  readonly onProgress: () => void;
  readonly pause?: (ms: number) => Promise<void>;
}

interface S3Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: Buffer;
  readonly fromByte?: number;
  /** Only such a request may ask for server-side encryption. S3 refuses the headers on reads and on parts. */
  readonly createsObject?: boolean;
}

export class S3Refusal extends StoreError {
  readonly status: number;
  readonly code: string;
  /** The bucket's region, if the answer names it. */
  readonly region: string | undefined;
  readonly isPassing: boolean;

  constructor(message: string, { status, code, region }: Pick<S3Refusal, 'status' | 'code' | 'region'>) {
    super(message, LOGIN_CODES.has(code) ? 'login' : undefined);
    this.status = status;
    this.code = code;
    this.region = region;
    this.isPassing = PASSING_STATUSES.has(status) || PASSING_CODES.has(code);
  }
}

/** Its calls reject with a StoreError, which is an S3Refusal if the server has answered. */
export class S3Client {
  readonly #store: S3Destination;
  readonly #deps: S3ClientDeps;
  readonly #endpoint: URL;
  /** A connection pool for reads, because a restore fetches thousands of small objects. */
  #pool: Agent;
  #region: string;
  #hasLearntRegion = false;
  #hasAnswered = false;

  constructor(store: S3Destination, deps: S3ClientDeps) {
    this.#store = store;
    this.#deps = deps;
    this.#endpoint = new URL('/', store.url);
    this.#region = s3RegionOf(this.#endpoint, store.region);
    this.#pool = createHttpConnectionPool(new URL(this.#endpoint), store);
  }

  async ask(request: S3Request): Promise<{ xml: string; etag: string }> {
    for (let failures = 0; ; failures++) {
      try {
        const response = await this.#send(request);
        const xml = (await readBoundedText(this.#bodyOf(response), MAX_ANSWER_BYTES)) ?? '';
        // S3 answers 200 before it joins the parts of an upload, which can still fail.
        if (/<Error[\s>]/.test(xml)) throw this.#refusalOf(request, response, xml);
        return { xml, etag: response.headers.etag ?? '' };
      } catch (error) {
        await this.#prepareRepeat(error, failures);
      }
    }
  }

  /** Continues where a connection broke. */
  async *download(path: string): AsyncIterable<Uint8Array> {
    let fromByte = 0;
    for (let failures = 0; ; failures++) {
      const hadLearntRegion = this.#hasLearntRegion;
      try {
        const response = await this.#send({ method: 'GET', path, fromByte });
        // A server may ignore the range, and begin anew.
        let at = response.statusCode === 206 ? fromByte : 0;
        for await (const chunk of this.#bodyOf(response)) {
          at += chunk.length;
          if (at <= fromByte) continue;
          yield chunk.subarray(fromByte - at);
          [fromByte, failures] = [at, 0];
        }
        return;
      } catch (error) {
        // A concurrent download has learnt the region since this request was signed.
        if (hadLearntRegion !== this.#hasLearntRegion) continue;
        await this.#prepareRepeat(error, failures);
      }
    }
  }

  /** Throws if another attempt is of no use. */
  async #prepareRepeat(error: unknown, earlierFailures: number): Promise<void> {
    if (error instanceof S3Refusal && error.region !== undefined && this.#moveTo(error.region)) return;
    // Retry once, so that one stalled connection does not fail a whole upload. Fail at once if the server has never
    // answered.
    const mayBeChance = this.#hasAnswered && earlierFailures === 0;
    const isPassing =
      error instanceof OutboundError ? error.kind === 'closed' || mayBeChance : (error as S3Refusal).isPassing;
    const pauseMs = PAUSES_MS[earlierFailures];
    if (isPassing && pauseMs !== undefined) return (this.#deps.pause ?? sleep)(pauseMs * (0.5 + Math.random()));
    if (!(error instanceof OutboundError)) throw error;
    throw new StoreError(`${this.#endpoint.origin}: ${error.message}`, LACKS[error.kind]);
  }

  /** Switches region, at most once, so that two endpoints cannot cause a loop. True if the next request changes. */
  #moveTo(region: string): boolean {
    const hostname = s3RegionalHostname(region, this.#endpoint.hostname);
    if (this.#hasLearntRegion || (region === this.#region && hostname === this.#endpoint.hostname)) return false;
    this.#hasLearntRegion = true;
    this.#region = region;
    this.#endpoint.hostname = hostname;
    this.#pool = createHttpConnectionPool(new URL(this.#endpoint), this.#store);
    return true;
  }

  async #send(request: S3Request): Promise<IncomingMessage> {
    const { method, body = Buffer.alloc(0), fromByte = 0 } = request;
    const { accessKey, secretKey, sessionToken, ca, proxy, sse, sseKmsKeyId } = this.#store;
    const unsigned = {
      'X-Amz-Content-Sha256': hash('sha256', body),
      ...((method === 'PUT' || method === 'POST') && {
        'Content-Length': body.length,
        'Content-Type': method === 'POST' && body.length > 0 ? 'application/xml' : 'application/octet-stream',
      }),
      // Object Lock needs a checksum, and not all services know the newer algorithms.
      ...(method === 'PUT' && { 'Content-MD5': hash('md5', body, 'base64') }),
      ...(request.createsObject && sse && { 'X-Amz-Server-Side-Encryption': sse }),
      ...(request.createsObject && sseKmsKeyId && { 'X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id': sseKmsKeyId }),
      ...(fromByte > 0 && { Range: `bytes=${fromByte}-` }),
    };
    const { path, headers } = aws4.sign(
      { service: 's3', region: this.#region, host: this.#endpoint.host, method, path: request.path, headers: unsigned },
      { accessKeyId: accessKey, secretAccessKey: secretKey, ...(sessionToken && { sessionToken }) },
    );
    const options = {
      method,
      path,
      headers,
      ca,
      proxy,
      ...(method === 'GET' ? { pool: this.#pool } : { body: this.#chunksOf(body) }),
    };
    const response = await sendOutboundRequest(this.#endpoint, options);
    this.#hasAnswered = true;
    if ((response.statusCode ?? 0) < 300) return response;
    throw this.#refusalOf(request, response, (await readBoundedText(response, 65_536).catch(() => null)) ?? '');
  }

  *#chunksOf(body: Buffer): Iterable<Buffer> {
    for (let at = 0; at < body.length; at += CHUNK_BYTES) {
      yield body.subarray(at, at + CHUNK_BYTES);
      this.#deps.onProgress();
    }
  }

  async *#bodyOf(response: IncomingMessage): AsyncIterable<Buffer> {
    try {
      for await (const chunk of response) {
        this.#deps.onProgress();
        yield chunk;
      }
    } catch (error) {
      throw outboundErrorOf(error);
    }
  }

  #refusalOf({ method }: S3Request, { statusCode: status = 0, headers }: IncomingMessage, xml: string): S3Refusal {
    const code = xmlValuesIn(xml, 'Code').find((one) => /^[\w.]{1,64}$/.test(one)) ?? '';
    const named = headers['x-amz-bucket-region'] ?? xmlValuesIn(xml, 'Region')[0];
    const region = s3DestinationSchema.shape.region.unwrap().safeParse(named).data;
    const head = `${this.#store.url} responded to ${method} with ${status} ${code}`.trim();
    const where = status >= 300 && status < 400 ? [...xmlValuesIn(xml, 'Endpoint'), ...(region ? [region] : [])] : [];
    const said = this.#shown([...xmlValuesIn(xml, 'Message'), ...where.map((one) => `(${one})`)].join(' '));
    return new S3Refusal(said === '' ? head : `${head}: ${said}`, { status, code, region });
  }

  /** A server may quote the request, with its signature and token. */
  #shown(said: string): string {
    const { secretKey, sessionToken = secretKey } = this.#store;
    return said
      .replaceAll(sessionToken, '…')
      .replaceAll(secretKey, '…')
      .replaceAll(/[0-9a-f]{64}/g, '…')
      .slice(0, MAX_MESSAGE_LENGTH)
      .replaceAll(/[\s\p{C}]+/gu, ' ')
      .replaceAll(/^ |[. ]+$/g, '');
  }
}

export function xmlValuesIn(xml: string, element: string): string[] {
  return [...xml.matchAll(new RegExp(`<${element}>([^<]*)</${element}>`, 'g'))].map(([, text = '']) =>
    text.replaceAll(/&(#?)(\w+);/g, (whole, numbered: string, name: string) =>
      numbered ? String.fromCharCode(Number(`0${name}`)) : (ENTITIES[name] ?? whole),
    ),
  );
}
