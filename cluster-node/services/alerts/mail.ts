/** Sends one mail in plain text. */
import { lookup, lookupService } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import SMTPConnection from 'nodemailer/lib/smtp-connection';
import { names } from '../../server/net/names.ts';
import { OutboundError, outboundErrorOf } from '../../server/net/outbound-error.ts';
import { startConnectTimeout } from '../../shared/basics/name-lookup.ts';
import { formatDuration } from '../../shared/contract/common/wording.ts';
import type { MailReceiver } from '../../shared/contract/services/alert-settings.ts';
import { type DeliveryFailureCause, ALERT_SEND_TIMEOUT_MS } from '../../shared/contract/services/alerts.ts';
import { type AlertSendFailure, alertSendFailure } from './dispatcher.ts';

const LOOKUP_MS = 1000;

interface Mail {
  readonly id: string;
  readonly password: string | undefined;
  /** Mails about one problem share this ID, so mailboxes and ticket systems keep them together. */
  readonly thread?: string | undefined;
  readonly subject: string;
  readonly text: string;
  /** If this callback throws, the attempt ends before anything is sent. */
  readonly onConnected: () => void;
}

type MailError = Error & {
  code?: string | undefined;
  originalCode?: string | undefined;
  recipient?: string | undefined;
  command?: string | undefined;
  response?: string | undefined;
  responseCode?: number | undefined;
};

/** Timeouts from RFC 5321, 4.5.3.2. A client that stops waiting for the confirmation earlier sends the mail twice. */
const GREETING_MS = 300_000;
const ANSWER_MS = 600_000;
const QUIT_MS = 5000;
const MAX_REASON = 160;

/** What each of the library's codes means when the server has answered. */
const refusals: Readonly<Record<string, readonly [DeliveryFailureCause, string]>> = {
  EAUTH: ['mailLogin', 'it refused the login'],
  EENVELOPE: ['mailAddresses', 'it refused the sender or the recipients'],
  EMESSAGE: ['unknown', 'it refused the message'],
  ETLS: ['notTls', 'it does not offer STARTTLS'],
};

/** Resolves with the failure of the SMTP session, or null. Rejects if connecting fails or the signal aborts. */
export async function sendMail(
  receiver: MailReceiver,
  mail: Mail,
  signal: AbortSignal,
): Promise<AlertSendFailure | null> {
  const { host, port, tls, ca, user, from, to } = receiver;
  const name = await fullHostName();
  const socket = await connectTo(receiver, signal);
  try {
    mail.onConnected();
  } catch (error) {
    socket.destroy();
    throw error;
  }
  const smtp = new SMTPConnection({
    connection: socket,
    host,
    port,
    name: smtpGreetingName(name, socket.localAddress ?? ''),
    secure: tls === 'implicit',
    requireTLS: tls === 'starttls',
    ignoreTLS: tls === 'none',
    tls: { ca, host },
    // For the library, connecting includes the greeting and STARTTLS.
    connectionTimeout: GREETING_MS + ANSWER_MS,
    greetingTimeout: GREETING_MS,
    socketTimeout: ANSWER_MS,
  });
  const { promise, resolve, reject } = Promise.withResolvers<readonly MailError[]>();
  const send = () =>
    smtp.send({ from, to }, composed(receiver, mail), (error, sent) =>
      error ? reject(error) : resolve(sent?.rejectedErrors ?? []),
    );
  socket.on('error', reject);
  smtp.on('error', reject).on('end', () => reject(new OutboundError('closed', 'it closed the connection')));
  smtp.connect((error) => {
    if (error) reject(error);
    else if (user === undefined) send();
    else smtp.login({ user, pass: mail.password }, (refusal) => (refusal ? reject(refusal) : send()));
  });
  try {
    const refused = await promise;
    smtp.quit();
    setTimeout(() => socket.destroy(), QUIT_MS).unref();
    const deferred = refused.flatMap(({ recipient, responseCode = 500 }) => (responseCode < 500 && recipient) || []);
    const named = refused.map(({ recipient, responseCode }) => `${recipient} (SMTP ${responseCode})`);
    const reason = `it refused ${named.join(', ')}`.slice(0, MAX_REASON);
    return refused.length === 0
      ? null
      : { kind: 'partial', cause: 'mailAddresses', reason, ...(deferred.length > 0 && { deferred }) };
  } catch (error) {
    smtp.close();
    socket.destroy();
    signal.throwIfAborted();
    return failureOf(error as MailError);
  }
}

/**
 * Connects without the mail library, which would query DNS itself. The short timeout lets the next node send if this
 * host cannot reach the server.
 */
async function connectTo({ host, port }: MailReceiver, signal: AbortSignal): Promise<Socket> {
  const socket = connect({ host, port, signal, lookup: names.lookup });
  const late = new OutboundError('unreachable', `no connection within ${formatDuration(ALERT_SEND_TIMEOUT_MS)}`);
  const timeout = startConnectTimeout(socket, ALERT_SEND_TIMEOUT_MS, () => socket.destroy(late));
  await once(socket, 'connect').finally(timeout.stop);
  return socket;
}

function failureOf(error: MailError): AlertSendFailure {
  const { code = '', originalCode, command, response, responseCode } = error;
  if (response !== undefined) {
    const other =
      command === 'EHLO' || command === 'HELO' ? 'it refused the greeting' : 'it sent an unexpected response';
    const [cause, words] = refusals[code] ?? ['unknown', other];
    return alertSendFailure(
      responseCode === 530 ? 'mailLogin' : cause,
      responseCode ? `${words} (SMTP ${responseCode})` : words,
    );
  }
  if (code === 'ETIMEDOUT') return alertSendFailure('silent', `no response for ${formatDuration(GREETING_MS)} or more`);
  if (code === 'ECONNECTION') return alertSendFailure('closed', 'it closed the connection');
  const { kind, message } = outboundErrorOf(originalCode === undefined ? error : { code: originalCode });
  return alertSendFailure(kind, message);
}

/** RFC 2047. Nine characters always fit into an encoded word. */
export function encodeMailHeader(text: string): string {
  const line = text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]/gu, '?');
  if (!/[^ -~]|=\?/.test(line)) return line;
  const words = (line.match(/.{1,9}/gu) ?? []).map((part) => `=?UTF-8?B?${Buffer.from(part).toString('base64')}?=`);
  return words.join('\r\n ');
}

function composed({ from, to }: MailReceiver, { id, thread, subject, text }: Mail): string {
  const body = Buffer.from(`${text}\n`.replaceAll('\n', '\r\n')).toString('base64');
  return [
    `From: Synod <${from}>`,
    `To: ${to.join(',\r\n ')}`,
    `Subject: ${encodeMailHeader(subject.slice(0, 900))}`,
    `Date: ${new Date().toUTCString().replace('GMT', '+0000')}`,
    `Message-ID: <${id}@${from.split('@').at(-1)}>`,
    ...(thread ? ['In-Reply-To', 'References'].map((name) => `${name}: <${thread}@${from.split('@').at(-1)}>`) : []),
    'Auto-Submitted: auto-generated',
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=utf-8',
    'Content-Transfer-Encoding: base64',
    '',
    ...(body.match(/.{1,76}/g) ?? []),
    '',
  ].join('\r\n');
}

/** The host's name, with its domain if the resolver answers quickly. */
async function fullHostName(): Promise<string> {
  const name = hostname();
  if (name.includes('.')) return name;
  const resolved = lookup(name).then(({ address }) => lookupService(address, 0));
  const found = await Promise.race([resolved.catch(() => null), sleep(LOOKUP_MS, null, { ref: false })]);
  return found?.hostname.startsWith(`${name}.`) ? found.hostname : name;
}

/** Strict relays refuse a host name without a domain. RFC 5321, 4.1.4 allows the local IP address instead. */
export function smtpGreetingName(name: string, ownAddress: string): string {
  const isUsable = /^(?!localhost\b)[a-z0-9.-]+$/i.test(name) && !isIP(name);
  const isLoopback = /^(127\.|::1$)/.test(ownAddress);
  if (isUsable && (name.includes('.') || isLoopback)) return name;
  return isIP(ownAddress) === 6 ? `[IPv6:${ownAddress}]` : `[${ownAddress}]`;
}
