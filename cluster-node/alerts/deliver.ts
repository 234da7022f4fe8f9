/**
 * One attempt to reach a receiver. It connects to exactly what the operator has set: no proxy, no redirect. A reason
 * never quotes the receiver's answer, which may repeat a secret.
 */
import { request as plainRequest } from 'node:http';
import { request as secureRequest } from 'node:https';
import type { Receiver } from '../contract/alert-settings.ts';
import { SEND_WITHIN_MS } from '../contract/alerts.ts';
import { formatDuration } from '../contract/wording.ts';
import type { SendFailure } from './courier.ts';
import { alertmanagerBody, type Item, type Sender, subjectOf, textOf, webhookBody } from './message.ts';

export interface Delivery {
  readonly receiver: Receiver;
  /** The URL, or the password for mail. */
  readonly secret: string | undefined;
  readonly items: readonly Item[];
  readonly sender: Sender;
}

const LONGEST_REASON = 160;

/** Resolves with why it failed, or null. */
export async function deliver(delivery: Delivery, withinMs = SEND_WITHIN_MS): Promise<SendFailure | null> {
  const signal = AbortSignal.timeout(withinMs);
  try {
    const refused = await send(delivery, signal);
    return refused.length === 0 ? null : failure('partial', `it refused ${refused.join(', ')}`);
  } catch (error) {
    if (signal.aborted) return failure('undelivered', `no answer within ${formatDuration(withinMs)}`);
    const { message, code } = error as NodeJS.ErrnoException;
    return failure('undelivered', message || code || 'unknown error');
  }
}

function failure(kind: SendFailure['kind'], text: string): SendFailure {
  return { kind, reason: text.replaceAll(/\s+/g, ' ').trim().slice(0, LONGEST_REASON) };
}

/** Resolves with the recipients of a mail that were refused. */
async function send({ receiver, secret, items, sender }: Delivery, signal: AbortSignal): Promise<string[]> {
  if (receiver.kind === 'mail') {
    const { sendMail } = await import('./mail.ts');
    return sendMail(receiver, { password: secret, subject: subjectOf(items), text: textOf(items, sender) }, signal);
  }
  const url = URL.parse(secret ?? '');
  if (url === null) throw new Error('its URL is missing');
  const options = { ca: receiver.ca, signal };
  if (receiver.kind === 'heartbeat') await call(url, null, options);
  else if (receiver.kind === 'webhook') await call(url, webhookBody(items, sender, receiver.name), options);
  else {
    url.pathname = `${url.pathname.replace(/(\/api\/v2\/alerts)?\/*$/, '')}/api/v2/alerts`;
    await call(url, alertmanagerBody(items, sender, Date.now()), options);
  }
  return [];
}

function call(url: URL, body: object | null, options: { ca: string | undefined; signal: AbortSignal }): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const headers = { 'user-agent': 'synod', ...(body && { 'content-type': 'application/json' }) };
  const open = url.protocol === 'https:' ? secureRequest : plainRequest;
  const request = open(
    url,
    { ...options, method: body ? 'POST' : 'GET', headers, agent: false },
    ({ statusCode = 0 }) => {
      if (statusCode >= 200 && statusCode < 300) resolve();
      else reject(new Error(`it answered with HTTP status ${statusCode}`));
      // The body may have no end.
      request.destroy();
    },
  );
  request.on('error', reject).on('close', () => reject(new Error('it closed the connection without an answer')));
  request.end(body ? JSON.stringify(body) : undefined);
  return promise;
}
