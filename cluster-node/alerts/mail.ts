/** Sends one mail in plain text. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import SMTPConnection from 'nodemailer/lib/smtp-connection';
import type { MailReceiver } from '../contract/alert-settings.ts';

interface Mail {
  readonly password: string | undefined;
  readonly subject: string;
  readonly text: string;
}

type MailError = Error & {
  code?: string | undefined;
  response?: string | undefined;
  responseCode?: number | undefined;
};

/** What each of the library's codes means when the server has answered. */
const refusals: Readonly<Record<string, string>> = {
  EAUTH: 'it refused the login',
  EENVELOPE: 'it refused the sender or the recipients',
  EMESSAGE: 'it refused the message',
  ETLS: 'it does not offer STARTTLS',
};

/** Resolves with the recipients that the server has refused. Rejects if nobody gets the mail. */
export async function sendMail(receiver: MailReceiver, mail: Mail, signal: AbortSignal): Promise<string[]> {
  const { host, port, tls, ca, user, from, to } = receiver;
  // The library would ask name servers by itself, and its timeouts restart with each byte.
  const socket = connect({ host, port, signal });
  await once(socket, 'connect');
  const smtp = new SMTPConnection({
    connection: socket,
    host,
    port,
    secure: tls === 'implicit',
    requireTLS: tls === 'starttls',
    ignoreTLS: tls === 'none',
    tls: { ca, host },
  });
  const { promise, resolve, reject } = Promise.withResolvers<string[]>();
  const fail = (error: MailError) => reject(withoutAnswer(error));
  const send = () =>
    smtp.send({ from, to }, composed(receiver, mail), (error, sent) =>
      error ? fail(error) : resolve(sent?.rejected ?? []),
    );
  signal.addEventListener('abort', () => reject(signal.reason));
  socket.on('error', fail);
  smtp.on('error', fail).on('end', () => reject(new Error('it closed the connection')));
  smtp.connect((error) => {
    if (error) fail(error);
    else if (user === undefined) send();
    else smtp.login({ user, pass: mail.password }, (refusal) => (refusal ? fail(refusal) : send()));
  });
  try {
    const refused = await promise;
    smtp.quit();
    return refused;
  } catch (error) {
    smtp.close();
    socket.destroy();
    throw error;
  }
}

function withoutAnswer(error: MailError): Error {
  const { code = '', response, responseCode } = error;
  if (response === undefined) return error;
  return new Error(
    `${refusals[code] ?? 'its answer is not the expected one'}${responseCode ? ` (SMTP ${responseCode})` : ''}`,
  );
}

function composed({ from, to }: MailReceiver, { subject, text }: Mail): string {
  const body = Buffer.from(`${text}\n`.replaceAll('\n', '\r\n')).toString('base64');
  return [
    `From: Synod <${from}>`,
    `To: ${to.join(',\r\n ')}`,
    `Subject: ${subject.replaceAll(/[^ -~]/g, '?').slice(0, 900)}`,
    `Date: ${new Date().toUTCString().replace('GMT', '+0000')}`,
    `Message-ID: <${randomUUID()}@${from.split('@').at(-1)}>`,
    'Auto-Submitted: auto-generated',
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=utf-8',
    'Content-Transfer-Encoding: base64',
    '',
    ...(body.match(/.{1,76}/g) ?? []),
    '',
  ].join('\r\n');
}
