/** Finds the login and the jump hosts among arguments for ssh. Pure. */
import { splitShellWords } from './shell-words.ts';

const SETTINGS = ['hostname', 'port', 'user', 'identityfile', 'proxyjump'] as const;
export type SshSettingName = (typeof SETTINGS)[number];

export interface SshArguments {
  /** As with ssh, the first value counts. */
  readonly settings: Partial<Record<SshSettingName, string>>;
  /** Names of options that have no effect in Synod. */
  readonly unused: readonly string[];
  /** Why the route to the host is unknown. null: it is known. */
  readonly problem: string | null;
}

const TAKES_VALUE = 'BbcDEeFIiJLlmOoPpQRSWw';
const KEYWORDS: Readonly<Record<string, string>> = { p: 'Port', l: 'User', i: 'IdentityFile', J: 'ProxyJump' };
/** These options change neither the route nor the login. */
const WITHOUT_EFFECT = /^(-[CqTtvx]|compression|control(master|path|persist)|loglevel)$/;
const NOT_UNDERSTOOD = 'is not a list of options for ssh';

interface Option {
  /** A keyword of ssh_config as it was written, or a flag such as "-F". */
  readonly name: string;
  readonly value: string;
}

export function parseSshArguments(text: string): SshArguments {
  const parsed = optionsOf(splitShellWords(text, { comments: false }));
  if (parsed === null || parsed.operands.length > 0) return { settings: {}, unused: [], problem: NOT_UNDERSTOOD };
  const settings: SshArguments['settings'] = {};
  const unused: string[] = [];
  let problem: string | null = null;
  for (const { name, value } of parsed.options) {
    const keyword = keywordOf(name);
    const setting = SETTINGS.find((one) => one === keyword);
    if (setting !== undefined) settings[setting] ??= value.replace(/^"(.*)"$/, '$1');
    else if (keyword === '-F') problem = 'names another SSH configuration (-F), which Synod does not read';
    else if (keyword !== 'proxycommand') unused.push(name);
    else if (settings.proxyjump === undefined) {
      const jump = jumpOf(value);
      if (jump === null) problem = 'has a ProxyCommand other than "ssh -W %h:%p HOST", which Synod does not run';
      settings.proxyjump = jump?.via ?? '';
      unused.push(...(jump?.unused ?? []));
    }
  }
  return { settings, unused: [...new Set(unused)], problem };
}

const keywordOf = (name: string): string => (name.startsWith('-') ? name : name.toLowerCase());

/** Parses a ProxyCommand of the form `ssh -W %h:%p user@host`, the predecessor of ProxyJump. null: any other command. */
function jumpOf(command: string): { via: string; unused: string[] } | null {
  if (command.toLowerCase() === 'none') return { via: 'none', unused: [] };
  const [program = '', ...words] = splitShellWords(command, { comments: false }) ?? [];
  const { options = [], operands = [] } = optionsOf(words) ?? {};
  const valueOf = (keyword: string) => options.find(({ name }) => keywordOf(name) === keyword)?.value;
  const [host = ''] = operands;
  const isJump = /(^|\/)ssh$/.test(program) && operands.length === 1 && /^(%h|\[%h\]):%p$/.test(valueOf('-W') ?? '');
  if (!isJump || ['-F', 'hostname', 'proxycommand'].some((keyword) => valueOf(keyword) !== undefined)) return null;
  const [user, port, before] = [valueOf('user'), valueOf('port'), valueOf('proxyjump')];
  const at = host.lastIndexOf('@');
  const login = at === -1 && user !== undefined ? `${user}@` : host.slice(0, at + 1);
  const address = host.slice(at + 1);
  const jump = `${login}${address.includes(':') ? `[${address}]` : address}${port === undefined ? '' : `:${port}`}`;
  const others = options.filter(({ name }) => !['-W', 'user', 'port', 'proxyjump'].includes(keywordOf(name)));
  return {
    via: before === undefined ? jump : `${before},${jump}`,
    unused: others.map(({ name }) => `the jump host's ${name}`),
  };
}

/** null: ssh would refuse them. */
function optionsOf(words: readonly string[] | null): { options: Option[]; operands: string[] } | null {
  if (words === null) return null;
  const options: Option[] = [];
  const operands: string[] = [];
  const rest = words.values();
  for (const word of rest) {
    if (!word.startsWith('-')) operands.push(word);
    for (let at = 1; word.startsWith('-') && at < word.length; at++) {
      const flag = word.charAt(at);
      const takesValue = TAKES_VALUE.includes(flag);
      const option = optionOf(flag, takesValue ? word.slice(at + 1) || rest.next().value : '');
      if (option === null) return null;
      if (!WITHOUT_EFFECT.test(keywordOf(option.name))) options.push(option);
      if (takesValue) break;
    }
  }
  return { options, operands };
}

function optionOf(flag: string, value: string | undefined): Option | null {
  if (value === undefined || !/[a-z46]/i.test(flag)) return null;
  if (flag !== 'o') return { name: KEYWORDS[flag] ?? `-${flag}`, value };
  const [start, name] = /^([a-z][a-z\d]*)[\s=]+/i.exec(value.trim()) ?? [];
  return start === undefined || name === undefined ? null : { name, value: value.trim().slice(start.length) };
}
