/** A prefix in a bucket of S3, addressed by path. It connects only to the given endpoint, and follows no redirect. */
import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { pipeline } from 'node:stream/promises';
import aws4 from 'aws4';
import type { ReachedStore } from '../contract/backup-jobs.ts';
import { formatDuration } from '../contract/wording.ts';
import { type Bytes, type Size, type Store, textOf } from './store.ts';

const SILENCE_MS = 30_000;
const CONNECT_MS = 10_000;
const MOST_ANSWER_BYTES = 8 * 2 ** 20;
/** Each page has up to 1,000 names. */
const MOST_PAGES = 100;
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

type S3 = Extract<ReachedStore, { kind: 's3' }>;

export class S3Store implements Store {
  readonly location: string;
  readonly #store: S3;
  readonly #url: URL;

  constructor(store: S3) {
    this.location = store.url;
    this.#store = store;
    this.#url = new URL(store.url);
  }

  async names(): Promise<string[]> {
    const [, bucket, ...folders] = this.#url.pathname.split('/');
    const prefix = folders.map((folder) => `${folder}/`).join('');
    const names: string[] = [];
    let after = '';
    for (let page = 0; page < MOST_PAGES; page++) {
      const query = `list-type=2&delimiter=%2F&prefix=${encodeURIComponent(prefix)}${after}`;
      const xml = (await textOf(await this.#ask('GET', `/${bucket}?${query}`), MOST_ANSWER_BYTES)) ?? '';
      if (!/<ListBucketResult[\s>]/.test(xml)) throw new Error(`${this.location} does not answer like S3`);
      names.push(...valuesIn(xml, 'Key').map((key) => key.slice(prefix.length)));
      if (valuesIn(xml, 'IsTruncated')[0] !== 'true') return names;
      after = `&continuation-token=${encodeURIComponent(valuesIn(xml, 'NextContinuationToken')[0] ?? '')}`;
    }
    throw new Error(`${this.location} has too many objects; give backups a prefix of their own`);
  }

  async *read(name: string): AsyncIterable<Uint8Array> {
    yield* await this.#ask('GET', `${this.#url.pathname}/${name}`);
  }

  async write(name: string, bytes: Bytes, size: Size): Promise<void> {
    (await this.#ask('PUT', `${this.#url.pathname}/${name}`, { bytes, ...size })).resume();
  }

  async remove(name: string): Promise<void> {
    (await this.#ask('DELETE', `${this.#url.pathname}/${name}`)).resume();
  }

  async #ask(method: string, path: string, body?: Size & { bytes: Bytes }): Promise<IncomingMessage> {
    const { region, accessKey, secretKey, ca } = this.#store;
    const headers = body && {
      'Content-Length': body.fileBytes,
      'Content-Type': 'application/octet-stream',
      'X-Amz-Content-Sha256': body.fileSha256,
    };
    const signed = aws4.sign(
      { service: 's3', region, host: this.#url.host, method, path, headers: { ...headers } },
      { accessKeyId: accessKey, secretAccessKey: secretKey },
    );
    const options = { method, path: signed.path, headers: signed.headers, timeout: CONNECT_MS, ...(ca && { ca }) };
    const request = (this.#url.protocol === 'https:' ? https : http).request(this.#url.origin, options);
    request.setTimeout(SILENCE_MS, () => {
      request.destroy(
        new Error(`no answer for ${formatDuration(request.socket?.connecting ? CONNECT_MS : SILENCE_MS)}`),
      );
    });
    request.on('error', () => undefined);
    const answered = once(request, 'response') as Promise<[IncomingMessage]>;
    // A refusal may come before the body is sent, and says more than the broken pipe after it.
    const sent = pipeline(body?.bytes ?? [], request).then(() => answered);
    const [response] = await Promise.race([answered, sent]).catch((cause: NodeJS.ErrnoException) => {
      throw new Error(`${this.#url.origin}: ${cause.message || cause.code}`, { cause });
    });
    const status = response.statusCode ?? 0;
    if (status < 300 || (status === 404 && method === 'DELETE')) return response;
    // Only the code, because the rest of an answer may repeat the request's signature.
    const [code = ''] = valuesIn((await textOf(response, 65_536).catch(() => null)) ?? '', 'Code');
    request.destroy();
    throw new Error(`${this.location} answers ${method} with ${status}${/^\w{1,64}$/.test(code) ? ` ${code}` : ''}`);
  }
}

function valuesIn(xml: string, element: string): string[] {
  return [...xml.matchAll(new RegExp(`<${element}>([^<]*)</${element}>`, 'g'))].map(([, text = '']) =>
    text.replaceAll(/&(\w+);/g, (whole, name: string) => ENTITIES[name] ?? whole),
  );
}
