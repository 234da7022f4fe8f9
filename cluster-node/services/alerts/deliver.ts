/** One attempt to reach a receiver. A reason never quotes the receiver's answer, which may repeat a secret. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatByAddress, type HttpReceiver, type Receiver } from '../../shared/contract/services/alert-settings.ts';
import { type DeliveryCause, SEND_WITHIN_MS } from '../../shared/contract/services/alerts.ts';
import type { ReachedProxy } from '../../shared/contract/services/outbound.ts';
import { formatDuration } from '../../shared/contract/common/wording.ts';
import { OutboundError, outboundErrorOf } from '../../server/net/outbound-error.ts';
import { type OutboundRequest, outboundRequest } from '../../server/net/outbound-http.ts';
import { takesProxy } from '../../server/net/proxy-exceptions.ts';
import { type MaySend, type SendFailure, undelivered } from './courier.ts';
import { alertmanagerBody, fingerprintOf, type Item, messageIdOf, type Sender, subjectOf, textOf } from './message.ts';
import { webhookForms } from './webhook-forms.ts';

export interface Delivery {
  readonly receiver: Receiver;
  /** The URL, or the password for mail. */
  readonly secret: string | undefined;
  readonly token?: string | undefined;
  /** Mail does not take it. */
  readonly proxy?: ReachedProxy | undefined;
  readonly items: readonly Item[];
  readonly sender: Sender;
  readonly maySend?: MaySend | undefined;
}

const HTTP_WITHIN_MS = 30_000;
/** Each step of a mail has its own limit. This one is for a server that answers byte by byte. */
const MAIL_WITHIN_MS = 1_800_000;
/** Chat tools take about one message a second, and in a test all nodes send at once. */
const RATE_LIMIT_WAITS_MS = 10_000;

/** Resolves with why it failed, or null. */
export async function deliver(
  delivery: Delivery,
  withinMs = delivery.receiver.kind === 'mail' ? MAIL_WITHIN_MS : HTTP_WITHIN_MS,
): Promise<SendFailure | null> {
  const { receiver, secret, items, sender } = delivery;
  const signal = AbortSignal.timeout(withinMs);
  try {
    if (receiver.kind !== 'mail') return await call(receiver, delivery, signal);
    const { sendMail } = await import('./mail.ts');
    const mail = {
      id: messageIdOf(items, receiver.name),
      thread: items[0] && fingerprintOf(items[0]),
      subject: subjectOf(items),
      text: textOf(items, sender),
    };
    return await sendMail(receiver, { ...mail, password: secret, onConnected: checkOnConnection(delivery) }, signal);
  } catch (error) {
    if (signal.aborted) return undelivered('silent', `no response within ${formatDuration(withinMs)}`);
    const { kind, message } = outboundErrorOf(error);
    return undelivered(kind, message);
  }
}

/** Call this just before connecting. */
function checkOnConnection({ maySend }: Delivery): () => void {
  const beganMs = performance.now();
  return () => {
    if (maySend?.(performance.now() - beganMs) === false)
      throw new OutboundError('closed', 'held back for a few seconds, in case this node was cut off');
  };
}

async function call(receiver: HttpReceiver, delivery: Delivery, signal: AbortSignal): Promise<SendFailure | null> {
  const { secret = '', token = '', proxy } = delivery;
  if (!URL.canParse(secret)) return undelivered('wrongUrl', 'its URL is missing');
  const { url, json } = contentFor(receiver, new URL(secret), delivery);
  const body = json && Buffer.from(JSON.stringify(json));
  const headers = {
    'user-agent': 'synod',
    ...(body && { 'content-type': 'application/json', 'content-length': body.length }),
    ...(receiver.bearer && { authorization: `Bearer ${token}` }),
    ...(receiver.header !== undefined && { [receiver.header]: token }),
  };
  const way = { ca: receiver.ca, proxy, connectMs: SEND_WITHIN_MS, signal, onConnected: checkOnConnection(delivery) };
  const status = await statusOf(url, { ...way, method: body ? 'POST' : 'GET', headers, body: body && [body] });
  if (status >= 200 && status < 300) return null;
  // Without a tunnel, a proxy's own refusal looks like the receiver's.
  if (proxy && url.protocol === 'http:' && takesProxy(url, proxy) && (status === 403 || status >= 500))
    return undelivered('proxyRefused', `it or the proxy ${proxy.url} responded with HTTP status ${status}`);
  return undelivered(causeOf(status, receiver), `it responded with HTTP status ${status}`);
}

function contentFor(receiver: HttpReceiver, url: URL, { items, sender }: Delivery): { url: URL; json?: object } {
  if (receiver.kind === 'heartbeat') return { url };
  if (receiver.kind === 'alertmanager') {
    url.pathname = `${url.pathname.replace(/(\/api\/v2\/alerts)?\/*$/, '')}/api/v2/alerts`;
    return { url, json: alertmanagerBody(items, sender, Date.now()) };
  }
  const byAddress = formatByAddress(url);
  // Otherwise Discord also confirms a message that it has not saved.
  if (byAddress === 'discord') url.searchParams.set('wait', 'true');
  return { url, json: webhookForms[receiver.format ?? byAddress](items, sender, receiver.name) };
}

async function statusOf(url: URL, request: OutboundRequest): Promise<number> {
  for (let waitedMs = 0; ; ) {
    // The body may have no end.
    const { statusCode = 0, headers } = (await outboundRequest(url, request)).destroy();
    const waitMs = Math.max(250, 1000 * (Number(headers['retry-after']) || 1));
    waitedMs += waitMs;
    if (statusCode !== 429 || waitedMs > RATE_LIMIT_WAITS_MS) return statusCode;
    await sleep(waitMs, undefined, { signal: request.signal });
  }
}

function causeOf(status: number, { kind }: HttpReceiver): DeliveryCause {
  if (status === 401 || status === 403) return 'token';
  if (status < 400 || [404, 405, 410].includes(status)) return 'wrongUrl';
  return kind === 'webhook' && [400, 415, 422].includes(status) ? 'wrongFormat' : 'unknown';
}
