/** Writes through the JSON gateway with Node's own HTTPS client. Unlike etcdctl, it tells a refusal from a timeout. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';

const CALL_MS = 20_000;

export type TlsFiles = Readonly<Record<'ca' | 'cert' | 'key', string>>;

export interface Identity extends Partial<TlsFiles> {
  readonly login?: { readonly username: string; readonly password: string };
}

/** Rejects unless the put is acknowledged. The error's name is `AbortError` if no answer has come. */
export async function putAs({ login, ...tls }: Identity, endpoint: string, key: string, value = ''): Promise<void> {
  const post = async (path: string, body: object, headers = {}) => {
    const options = { ...tls, method: 'POST', headers, agent: false, signal: AbortSignal.timeout(CALL_MS) };
    const call = request(new URL(path, endpoint), options).on('error', () => undefined);
    const [response] = (await once(call.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
    const answer = await text(response);
    if (response.statusCode !== 200) throw new Error(`${endpoint}: ${response.statusCode} ${answer}`);
    return JSON.parse(answer) as { token?: string };
  };
  const session = login && (await post('/v3/auth/authenticate', { name: login.username, password: login.password }));
  await post('/v3/kv/put', { key: btoa(key), value: btoa(value) }, session && { authorization: session.token });
}

/** Rejects if that is unknown. */
export const isAdmitted = (identity: Identity, endpoint: string): Promise<boolean> =>
  putAs(identity, endpoint, 'app/probe').then(
    () => true,
    (error: Error) => (error.name === 'AbortError' ? Promise.reject(error) : false),
  );
