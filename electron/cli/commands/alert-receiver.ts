/** The options that describe a receiver of alerts. */
import { type Command, Option } from 'commander';
import { webhookFormats } from '../../../cluster-node/contract/alert-settings.ts';
import { receiverKinds } from '../../contract/alert-view.ts';
import { type NewReceiver, newReceiverSchema, SMTP_FORMS } from '../../contract/alerts.ts';
import { readAuthorities } from '../certificate-file.ts';
import { UsageError } from '../context.ts';
import { joinByComma } from '../options.ts';
import { secretFromStdin } from '../secret.ts';
import { readSecretFile } from '../text-input.ts';

export interface ReceiverOptions extends Partial<Record<(typeof receiverKinds)[number], string>> {
  readonly name?: string;
  readonly caFile?: string;
  readonly format?: string;
  readonly header?: string;
  readonly tokenStdin?: boolean;
  readonly tokenFile?: string;
  readonly smtp?: string;
  readonly from?: string;
  readonly user?: string;
  readonly passwordStdin?: boolean;
}

const NOTES = `
A URL may hold a token or a login, so Synod treats it as a secret. Give "-" to read
it from stdin, which keeps it out of your shell's history.

Teams, Discord and Google Chat are recognised by their addresses. Any other webhook
gets the body that Alertmanager posts, with a "text" that Slack and Mattermost show.

--smtp takes ${SMTP_FORMS}.`;

export function addReceiverOptions(command: Command): Command {
  return command
    .option('--alertmanager <url>', 'send to its API v2, repeated while an alert fires')
    .option('--webhook <url>', 'post to a chat tool, or to anything that reads what Alertmanager posts')
    .addOption(
      new Option('--format <format>', 'for --webhook: its body (default: by its address)')
        .choices(webhookFormats)
        .conflicts('mail'),
    )
    .option('--heartbeat <url>', 'call it once a minute, only while clients are served')
    .addOption(
      new Option('--token-stdin', 'read a bearer token for the URL from stdin').conflicts(['mail', 'tokenFile']),
    )
    .addOption(new Option('--token-file <file>', 'read that token from a file').conflicts('mail'))
    .addOption(new Option('--header <name>', 'send the token as the value of this header instead').conflicts('mail'))
    .option('--mail <addresses>', 'send mail to these, separated by commas or semicolons', joinByComma)
    .option('--smtp <server>', 'for --mail: the mail server')
    .option('--from <address>', 'for --mail: the sender (default: the first recipient)')
    .option('--user <name>', 'for --mail: log in as this user')
    .option('--password-stdin', "for --mail: read the user's password from stdin")
    .option('--ca-file <file>', "trust these authorities for the receiver's TLS, instead of the public ones")
    .option('--name <name>', 'its name (default: its kind)')
    .addHelpText('after', NOTES);
}

/** Throws UsageError, which never quotes a value. */
export async function receiverIn(given: ReceiverOptions): Promise<NewReceiver> {
  const { name, caFile, smtp, from, user, passwordStdin, format, header } = given;
  const [kind, other] = receiverKinds.filter((one) => given[one] !== undefined);
  if (kind === undefined || other !== undefined)
    throw new UsageError('give one of --alertmanager, --webhook, --mail and --heartbeat');
  if (kind !== 'mail' && [smtp, from, user, passwordStdin].some((one) => one !== undefined))
    throw new UsageError('--smtp, --from, --user and --password-stdin can only be used with --mail');
  if (kind === 'mail' && smtp === undefined) throw new UsageError(`--mail needs --smtp: ${SMTP_FORMS}`);
  if ((user === undefined) !== (passwordStdin === undefined))
    throw new UsageError('give --user and --password-stdin together');
  const value = given[kind] ?? '';
  const ca = caFile === undefined ? undefined : await readAuthorities(caFile);
  const password = passwordStdin ? await secretFromStdin('--password-stdin', `Password of ${user}: `) : undefined;
  const token = await tokenIn(given, value);
  const own =
    kind === 'mail'
      ? { to: [value], from, smtp, user, password }
      : { url: value === '-' ? (await secretFromStdin(`--${kind} -`, 'URL: ')).trim() : value, format, header, token };
  const parsed = newReceiverSchema.safeParse({ kind, name, ca, ...own });
  if (parsed.success) return parsed.data;
  const { path: [field] = [], message = '' } = parsed.error.issues[0] ?? {};
  const options: Record<string, string> = {
    url: kind,
    to: kind,
    ca: 'ca-file',
    password: 'password-stdin',
    token: given.tokenStdin ? 'token-stdin' : 'token-file',
  };
  throw new UsageError(`--${options[String(field)] ?? String(field)}: ${message}`);
}

async function tokenIn({ tokenStdin, tokenFile }: ReceiverOptions, url: string): Promise<string | undefined> {
  if (tokenStdin || tokenFile === '-') {
    if (url === '-') throw new UsageError('stdin has the URL, so give the token with --token-file FILE');
    return secretFromStdin('--token-stdin', 'Token: ');
  }
  if (tokenFile === undefined) return undefined;
  return readSecretFile(tokenFile, '--token-file');
}
