/** Downloads a runtime's package from the registry that npm would use, and takes the executable out of it. */

import { once } from 'node:events';
import { createReadStream, createWriteStream } from 'node:fs';
import * as http from 'node:http';
import * as https from 'node:https';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import registryUrl from 'registry-url';
import { entries } from 'tar';
import type { RuntimePackage } from '../../../state/computer/host-runtime.ts';

/** A slow download may take any amount of time, but must not stall for longer than this. */
const SILENT_MS = 60_000;
const MAX_REDIRECTS = 5;

/** null: npm's registry is not a URL. */
export function runtimeDownloadUrl({ name, version }: RuntimePackage): URL | null {
  return URL.parse(`${name}/-/${name}-${version}.tgz`, registryUrl());
}

/** Writes the executable to `to`. The caller checks its digest. */
export async function unpackRuntime(from: URL | string | null, wanted: RuntimePackage, to: string): Promise<void> {
  if (from === null) throw new Error("npm's registry setting is not a valid URL");
  const archive = from instanceof URL ? await download(from) : createReadStream(from);
  try {
    for await (const { path, size, body } of entries(archive, { strict: true }))
      if (path === 'package/bin/node' && size === wanted.bytes)
        return await pipeline(body, createWriteStream(to, { mode: 0o755 }));
    throw new Error(`it is not the package ${wanted.name} ${wanted.version}`);
  } finally {
    archive.destroy();
  }
}

/** Honours HTTPS_PROXY, HTTP_PROXY and NO_PROXY, which `fetch` does not. */
async function download(url: URL, redirects = 0): Promise<Readable> {
  const { Agent, get } = url.protocol === 'https:' ? https : http;
  const request = get(url, { agent: new Agent({ proxyEnv: process.env }), timeout: SILENT_MS });
  request.on('timeout', () => request.destroy(new Error(`${url.host} sent no data for a minute`)));
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  request.on('error', (error) => response.destroy(error));
  if (response.statusCode === 200) return response;
  response.destroy();
  const { location } = response.headers;
  if (location !== undefined && redirects < MAX_REDIRECTS) return download(new URL(location, url), redirects + 1);
  throw new Error(`${url.host} responded with status ${response.statusCode}`);
}
