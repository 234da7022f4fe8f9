/** One attempt to reach a receiver. A reason never quotes the receiver's answer, which may repeat a secret. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  detectWebhookFormat,
  type HttpReceiver,
  type AlertReceiver,
} from '../../shared/contract/services/alert-settings.ts';
import { type DeliveryFailureCause, ALERT_SEND_TIMEOUT_MS } from '../../shared/contract/services/alerts.ts';
import type { ProxyWithLogin } from '../../shared/contract/services/outbound.ts';
import { formatDuration } from '../../shared/contract/common/wording.ts';
import { OutboundError, outboundErrorOf } from '../../server/net/outbound-error.ts';
import { type OutboundRequest, sendOutboundRequest } from '../../server/net/outbound-http.ts';
import { shouldUseProxy } from '../../server/net/proxy-exceptions.ts';
import { type AlertSendGuard, type AlertSendFailure, alertSendFailure } from './dispatcher.ts';
import {
  alertmanagerBody,
  alertFingerprint,
  type AlertItem,
  mailMessageIdOf,
  type AlertSender,
  alertSubject,
  alertText,
} from './message.ts';
import { webhookFormatters } from './webhook-forms.ts';

export interface AlertDelivery {
  readonly receiver: AlertReceiver;
  /** The URL, or the password for mail. */
  readonly secret: string | undefined;
  readonly token?: string | undefined;
  /** Not used for mail. */
  readonly proxy?: ProxyWithLogin | undefined;
  readonly items: readonly AlertItem[];
  readonly sender: AlertSender;
  readonly maySend?: AlertSendGuard | undefined;
}

const HTTP_WITHIN_MS = 30_000;
/** Each SMTP step has its own timeout. This overall limit is for a server that answers byte by byte. */
const MAIL_WITHIN_MS = 1_800_000;
/** Chat tools take about one message a second, and in a test all nodes send at once. */
const RATE_LIMIT_WAITS_MS = 10_000;

/** Resolves with the failure, or null on success. */
export async function deliverAlerts(
  delivery: AlertDelivery,
  withinMs = delivery.receiver.kind === 'mail' ? MAIL_WITHIN_MS : HTTP_WITHIN_MS,
): Promise<AlertSendFailure | null> {
  const { receiver, secret, items, sender } = delivery;
  const signal = AbortSignal.timeout(withinMs);
  try {
    if (receiver.kind !== 'mail') return await call(receiver, delivery, signal);
    const { sendMail } = await import('./mail.ts');
    const mail = {
      id: mailMessageIdOf(items, receiver.name),
      thread: items[0] && alertFingerprint(items[0]),
      subject: alertSubject(items),
      text: alertText(items, sender),
    };
    return await sendMail(receiver, { ...mail, password: secret, onConnected: checkOnConnection(delivery) }, signal);
  } catch (error) {
    if (signal.aborted) return alertSendFailure('silent', `no response within ${formatDuration(withinMs)}`);
    const { kind, message } = outboundErrorOf(error);
    return alertSendFailure(kind, message);
  }
}

/** Call this just before connecting. */
function checkOnConnection({ maySend }: AlertDelivery): () => void {
  const beganMs = performance.now();
  return () => {
    if (maySend?.(performance.now() - beganMs) === false)
      throw new OutboundError('closed', 'held back for a few seconds, in case this node was cut off');
  };
}

async function call(
  receiver: HttpReceiver,
  delivery: AlertDelivery,
  signal: AbortSignal,
): Promise<AlertSendFailure | null> {
  const { secret = '', token = '', proxy } = delivery;
  if (!URL.canParse(secret)) return alertSendFailure('wrongUrl', 'its URL is missing');
  const { url, json } = contentFor(receiver, new URL(secret), delivery);
  const body = json && Buffer.from(JSON.stringify(json));
  const headers = {
    'user-agent': 'synod',
    ...(body && { 'content-type': 'application/json', 'content-length': body.length }),
    ...(receiver.bearer && { authorization: `Bearer ${token}` }),
    ...(receiver.header !== undefined && { [receiver.header]: token }),
  };
  const channel = {
    ca: receiver.ca,
    proxy,
    connectMs: ALERT_SEND_TIMEOUT_MS,
    signal,
    onConnected: checkOnConnection(delivery),
  };
  const status = await statusOf(url, { ...channel, method: body ? 'POST' : 'GET', headers, body: body && [body] });
  if (status >= 200 && status < 300) return null;
  // Plain HTTP is not tunnelled, so the status may come from the proxy or from the receiver.
  if (proxy && url.protocol === 'http:' && shouldUseProxy(url, proxy) && (status === 403 || status >= 500))
    return alertSendFailure('proxyRefused', `it or the proxy ${proxy.url} responded with HTTP status ${status}`);
  return alertSendFailure(causeOf(status, receiver), `it responded with HTTP status ${status}`);
}

function contentFor(receiver: HttpReceiver, url: URL, { items, sender }: AlertDelivery): { url: URL; json?: object } {
  if (receiver.kind === 'heartbeat') return { url };
  if (receiver.kind === 'alertmanager') {
    url.pathname = `${url.pathname.replace(/(\/api\/v2\/alerts)?\/*$/, '')}/api/v2/alerts`;
    return { url, json: alertmanagerBody(items, sender, Date.now()) };
  }
  const byAddress = detectWebhookFormat(url);
  // Without `wait`, Discord reports success even for a message that it has not saved.
  if (byAddress === 'discord') url.searchParams.set('wait', 'true');
  return { url, json: webhookFormatters[receiver.format ?? byAddress](items, sender, receiver.name) };
}

async function statusOf(url: URL, request: OutboundRequest): Promise<number> {
  for (let waitedMs = 0; ;) {
    // Destroy the response without reading it, because its body may never end.
    const { statusCode = 0, headers } = (await sendOutboundRequest(url, request)).destroy();
    const waitMs = Math.max(250, 1000 * (Number(headers['retry-after']) || 1));
    waitedMs += waitMs;
    if (statusCode !== 429 || waitedMs > RATE_LIMIT_WAITS_MS) return statusCode;
    await sleep(waitMs, undefined, { signal: request.signal });
  }
}

function causeOf(status: number, { kind }: HttpReceiver): DeliveryFailureCause {
  if (status === 401 || status === 403) return 'token';
  if (status < 400 || [404, 405, 410].includes(status)) return 'wrongUrl';
  return kind === 'webhook' && [400, 415, 422].includes(status) ? 'wrongFormat' : 'unknown';
}
