/** Logging in to hosts: the operator's choices, the SSH configuration, and questions that a login asks. */
import * as z from 'zod';
import { addressProblem } from '../basics/address.ts';

/** How the engine logs in. Contains no secrets: the engine asks for them when it needs them. */
export const hostAuthSchema = z.discriminatedUnion('kind', [
  /** The SSH agent, then the user's default keys, like ssh. */
  z.object({ kind: z.literal('default') }),
  z.object({ kind: z.literal('key'), path: z.string().min(1) }),
  z.object({ kind: z.literal('agent') }),
  z.object({ kind: z.literal('password') }),
]);
export type HostAuth = z.infer<typeof hostAuthSchema>;

/** [user@]host[:port], separated by commas. The first one is connected to first. */
export const jumpHostsSchema = z
  .string()
  .max(1000)
  .regex(
    /^(none|[^\s,;|&$`'"<>\\-][^\s,;|&$`'"<>\\]*(,[^\s,;|&$`'"<>\\-][^\s,;|&$`'"<>\\]*)*)$/,
    'specify jump hosts as [user@]host[:port],…',
  );

/** For typed input only. Stored jump hosts are not checked again. */
export const jumpHostsInputSchema = jumpHostsSchema.refine((jumps) => jumpProblem(jumps) === null, {
  error: ({ input }) => jumpProblem(String(input)) ?? '',
});

function jumpProblem(jumps: string): string | null {
  // A password would be stored and shown as a part of the user's name.
  if (jumps.split(',').some((jump) => /:.*@/.test(jump.replace(/^ssh:\/\//i, ''))))
    return 'specify the jump host without a password: Synod prompts for the password if it is needed';
  const addresses = jumps.split(',').map((jump) => jump.replace(/^(ssh:\/\/)?(.*@)?|:\d+\/?$/gi, ''));
  return addresses.map(addressProblem).find((problem) => problem !== null) ?? null;
}

/** Synod's own SSH client, or the OpenSSH client on the engine's computer. */
export const sshTransportSchema = z.enum(['builtin', 'openssh']);

/** A host in the SSH configuration, with the settings that ssh would use. */
export const sshConfigHostSchema = z.object({
  alias: z.string(),
  address: z.string(),
  port: z.number().int(),
  user: z.string(),
  /** Describes jump hosts or a proxy command. null: direct connection. */
  via: z.string().nullable(),
  /** Existing or configured key files, in the order in which they are tried. */
  identityFiles: z.array(z.string()),
  /** Name of this host in the fleet. null: not in the fleet. */
  inFleetAs: z.string().nullable(),
  /** Lines for this host that were ignored, each with file and line. */
  warnings: z.array(z.string()).readonly().optional(),
});
export type SshConfigHost = z.infer<typeof sshConfigHostSchema>;

/** The name in the fleet for an alias: lower-case letters, digits and hyphens. */
export function hostNameFrom(alias: string): string {
  return alias
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-+|-+$/g, '')
    .slice(0, 32);
}

/**
 * A question to the operator. A login, or a command that needs root, waits for the answer. No call ever returns the
 * answer.
 */
export const operatorPromptSchema = z.object({
  promptId: z.string(),
  kind: z.enum(['passphrase', 'password', 'questions', 'sudo']),
  /** The key file, or "user@address:port" with its jump hosts. Prompts with the same value share an answer. */
  about: z.string(),
  /** The host that is being logged in to. */
  host: z.string(),
  /** The host's introduction to its questions. May be empty. */
  title: z.string(),
  fields: z.array(z.object({ text: z.string(), echo: z.boolean() })),
  /** The last answer was wrong. */
  wasWrong: z.boolean(),
  /** The answer can be saved in the operating system's keyring. */
  canKeep: z.boolean(),
});
export type OperatorPrompt = z.infer<typeof operatorPromptSchema>;
