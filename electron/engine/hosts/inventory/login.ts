/** Determines from a host's variables how Ansible would log in over SSH. What cannot be known is refused. Pure. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { addressProblem, addressInputSchema } from '../../../contract/basics/address.ts';
import type { InventoryRequest } from '../../../contract/hosts/inventory.ts';
import { jumpHostsInputSchema } from '../../../contract/model/login.ts';
import { encodingProblem } from '../../../contract/basics/text-file.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { ResolvedAnsibleHost, InventoryVariable } from './inventory.ts';
import { withSourceLocation, refuseInventory } from './problems.ts';
import { type SshSettingName, parseSshArguments } from './ssh-arguments.ts';

const MAX_VALUE_CHARACTERS = 2000;

/** A field is undefined if the inventory does not set it. The SSH configuration then decides. */
export interface InventoryLogin {
  readonly address: string;
  readonly port: number | undefined;
  readonly user: string | undefined;
  readonly keyFile: string | undefined;
  readonly via: string | undefined;
  readonly warnings: string[];
}

type Instead = Pick<InventoryRequest, 'user' | 'keyFile' | 'via'>;

/** The first listed variable name wins, even if it is set on a group and another name is set on the host. */
const VARIABLES: Readonly<Record<SshSettingName, readonly string[]>> = {
  hostname: ['ansible_ssh_host', 'ansible_host'],
  port: ['ansible_ssh_port', 'ansible_port'],
  user: ['ansible_ssh_user', 'ansible_user'],
  identityfile: ['ansible_ssh_private_key_file', 'ansible_private_key_file'],
  proxyjump: [],
};
/** On ssh's command line, Ansible puts `ansible_ssh_args` before the settings from variables, and the other two after them. */
const ARGUMENTS = ['ansible_ssh_args', 'ansible_ssh_common_args', 'ansible_ssh_extra_args'];
const SECRETS = ['password', 'ssh_pass', 'ssh_password', 'private_key', 'ssh_private_key'].map(
  (end) => `ansible_${end}`,
);
const OVER_SSH = /^(ansible\.(builtin|legacy)\.)?(ssh|smart|paramiko|paramiko_ssh)$/;

/** The SSH configuration may insert the address and the user into commands, so neither may contain shell metacharacters. */
const ADDRESS = /^[\p{L}\p{N}_:][\p{L}\p{N}_.:%-]*$/u;
const USER = /^[\p{L}\p{N}_][\p{L}\p{N}_.@\\+-]{0,63}$/u;
const JUMP = /^(ssh:\/\/)?([\p{L}\p{N}_.@%+-]+@)?([\p{L}\p{N}_%][\p{L}\p{N}_.%-]*|\[[\w:.%]+\])(:\d{1,5})?$/u;

/** The advice for a value that Synod cannot read. */
const writeOut = (other: string) => `Use a literal value in the inventory, or ${other}.`;
const BY_HAND = writeOut('add this host by its address');
const NEXT_STEPS: Readonly<Record<SshSettingName, string>> = {
  hostname: BY_HAND,
  port: BY_HAND,
  user: writeOut('specify a user for this import'),
  identityfile: writeOut('specify a key file for this import'),
  proxyjump: 'Write the jump host as "-J HOST" in the inventory, or specify jump hosts for this import.',
};

/** A setting's text, and the variable that it is from. */
interface Found {
  readonly text: string;
  readonly variable: InventoryVariable;
}

/** Throws FailureError `badInventory` and `notOverSsh`. */
export function inventoryLogin(host: ResolvedAnsibleHost, instead: Instead): InventoryLogin {
  refuseOtherConnection(host);
  const given = ARGUMENTS.map((name) => argumentsIn(host, name, instead));
  const find = (setting: SshSettingName): Found | undefined => {
    const [early, ...late] = given.map((one) => {
      const text = one?.settings[setting];
      return one && text !== undefined ? { text, variable: one.variable } : undefined;
    });
    const afterwards = late.find((one) => one !== undefined);
    // Ansible passes the address variable as ssh's destination, not as an option, so any HostName option overrides it.
    const before = setting === 'hostname' ? (early ?? afterwards) : early;
    return before ?? first(host, VARIABLES[setting], NEXT_STEPS[setting]) ?? afterwards;
  };
  const ownName = { name: 'the host name', value: host.name, origin: host.origin };
  const port = checked(
    find('port'),
    'port from 1 to 65535',
    (text) => /^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535,
  );
  return {
    address: addressOf(find('hostname') ?? { text: host.name, variable: ownName }),
    port: port === undefined ? undefined : Number(port),
    user: instead.user ?? checked(find('user'), 'user name', (text) => USER.test(text)),
    keyFile: instead.keyFile ?? checked(find('identityfile'), 'key file path', (text) => !/\p{Cc}|^-----/u.test(text)),
    via: instead.via ?? checked(find('proxyjump'), 'list of jump hosts in the form [user@]host[:port]', isJumps),
    warnings: [...given.flatMap((one) => one?.warnings ?? []), ...secretWarnings(host), ...capitalWarnings(host)],
  };
}

function refuseOtherConnection(host: ResolvedAnsibleHost): void {
  const connection = first(host, ['ansible_connection'], BY_HAND);
  if (connection === undefined) return;
  const { text: plugin, variable } = connection;
  if (OVER_SSH.test(plugin)) return;
  throw new FailureError({
    kind: 'notOverSsh',
    message: withSourceLocation(variable.origin, 'ansible_connection is not ssh.'),
    nextStep: 'If the host has an SSH server, add it by its address.',
  });
}

/** If the operator has specified the jump hosts, arguments that cannot be parsed are skipped instead of refused. */
function argumentsIn(host: ResolvedAnsibleHost, name: string, { via }: Instead) {
  const variable = host.variable(name);
  if (variable === undefined || variable.value === null) return undefined;
  const warning = (text: string) => [withSourceLocation(variable.origin, `${name} ${text}.`)];
  const unread = whyVariableUnreadable(variable);
  const { settings, unused, problem } =
    unread === null ? parseSshArguments(variableText(variable)) : { settings: {}, unused: [], problem: unread };
  if (problem !== null && via === undefined)
    refuseInventory(variable.origin, `${name} ${problem}.`, NEXT_STEPS.proxyjump);
  const ignored = `has options that are not imported: ${formatList(unused)}. Synod takes such options from the SSH configuration, and always verifies host keys`;
  return {
    variable,
    settings,
    warnings: problem !== null ? warning(problem) : unused.length > 0 ? warning(ignored) : [],
  };
}

/** The first of these variables that is set. An empty one sets nothing. */
function first(host: ResolvedAnsibleHost, names: readonly string[], nextStep: string): Found | undefined {
  const variable = names.map(host.variable).find((one) => one !== undefined && one.value !== null);
  if (variable === undefined || variable.value === '') return undefined;
  const unread = whyVariableUnreadable(variable);
  if (unread !== null) refuseInventory(variable.origin, `${variable.name} ${unread}.`, nextStep);
  return { text: variableText(variable), variable };
}

export function whyVariableUnreadable({ value }: InventoryVariable): string | null {
  if (typeof value === 'boolean') return 'is read as true or false, because it has no quotes';
  if (typeof value === 'object' && value?.unread === 'collection') return 'is a list or a map';
  if (typeof value === 'object') return 'is encrypted with Ansible Vault, which Synod does not decrypt';
  if (typeof value === 'number') return null;
  if (value.length > MAX_VALUE_CHARACTERS) return `has more than ${MAX_VALUE_CHARACTERS} characters`;
  if (/\{[{%#]/.test(value)) return 'is a Jinja template, which Synod does not evaluate';
  const problem = encodingProblem(value);
  return problem === null ? null : `cannot be read: ${problem}`;
}

export function variableText({ value }: InventoryVariable): string {
  return typeof value === 'object' ? '' : String(value).trim();
}

function checked(found: Found | undefined, what: string, isValid: (text: string) => boolean): string | undefined {
  if (found === undefined || isValid(found.text)) return found?.text;
  const comment = /\s[#;]/.test(found.text)
    ? ' Ansible treats the comment as part of the value, so move the comment to its own line.'
    : '';
  return refuseInventory(found.variable.origin, `${found.variable.name} is not a valid ${what}.${comment}`);
}

function addressOf({ text, variable }: Found): string {
  const { data: address } = addressInputSchema.safeParse(text);
  if (address !== undefined && ADDRESS.test(address)) return address;
  const problem = addressProblem(text) ?? 'specify a host name or an IP address, without user and port';
  return refuseInventory(variable.origin, `${variable.name} is not a valid address: ${problem}.`);
}

function isJumps(text: string): boolean {
  return text.split(',').every((jump) => JUMP.test(jump)) && jumpHostsInputSchema.safeParse(text).success;
}

function secretWarnings(host: ResolvedAnsibleHost): string[] {
  return SECRETS.flatMap((name) => host.variable(name) ?? []).map(({ name, origin }) =>
    withSourceLocation(origin, `${name} is not read. Synod asks for a password if the host requires one.`),
  );
}

/** Warns about variable names in capitals. People write them that way because Ansible's environment variables are in capitals. */
function capitalWarnings(host: ResolvedAnsibleHost): string[] {
  return [...Object.values(VARIABLES).flat(), ...ARGUMENTS]
    .flatMap((name) => host.variable(name.toUpperCase()) ?? [])
    .map(({ name, origin }) =>
      withSourceLocation(origin, `${name} is ignored, as it is by Ansible: write ${name.toLowerCase()}.`),
    );
}
