/** What a script can rely on in the result of a call, and whether a later result keeps it. */
import type { Call } from './calls.ts';
import type { Played } from './play.ts';

/** Fields whose values come from a closed set. */
const CLOSED = /(^|\.)(adopted|kind|state|result|verdict|standing|lifecycle|place|transport|origin|change|source)$/;
/** Those of them that depend on what happened to the cluster meanwhile, in a call that is marked as measured. */
const MEASURED = /\[\]|(verdict|judgement\.state|(link|incident|value)\.kind)$/;
/** Fields that are there only while this computer is short of something. */
const UNDER_LOAD = /\.(health\.overload|reasons\[\]\.figure)$/;
/** Objects whose keys are data, such as ids. */
const MAPS = /(^|\.)(series|dataFolders)$/;

export interface Outcome {
  readonly call: string;
  readonly exitCode: number;
  readonly stdout: 'nothing' | 'text' | 'JSON';
  /** The types seen at each path, such as `hosts[].name`, or its closed values in single quotes. */
  readonly fields: Readonly<Record<string, readonly string[]>>;
}

const measures = ({ marks }: Call) => marks.includes('measured') || marks.includes('judges');

export function firstObjectIn(stdout: string): object | null {
  return stdout.startsWith('{') ? (JSON.parse(stdout.split('\n')[0] ?? '') as object) : null;
}

export function outcomeOf({ call, exitCode, stdout }: Played): Outcome {
  const result = firstObjectIn(stdout);
  const fields: Record<string, string[]> = {};
  for (const [path, value] of Object.entries(result ?? {}).flatMap(([name, one]) => flattened(name, one))) {
    const type = value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value;
    const isClosed = (type === 'string' || type === 'boolean') && isFixed(path, call);
    fields[path] = [...new Set([...(fields[path] ?? []), isClosed ? `'${String(value)}'` : type])].sort();
  }
  return {
    call: call.name,
    exitCode: call.marks.includes('judges') && exitCode === 1 ? 0 : exitCode,
    stdout: result !== null ? 'JSON' : stdout === '' ? 'nothing' : 'text',
    fields,
  };
}

/** Whether the value is from a closed set, and the same in each run. Other closed values are compared in the contract. */
function isFixed(path: string, call: Call): boolean {
  if (path === 'ok') return !call.marks.includes('judges');
  // In `demo`, it is the state folder. The state of a step depends on timing.
  if (path === 'state' || path.endsWith('steps[].state')) return false;
  // It may be the hash of a backup.
  if (path.endsWith('consent.source')) return false;
  return CLOSED.test(path) && !(measures(call) && MEASURED.test(path));
}

function flattened(path: string, value: unknown): [string, unknown][] {
  const inner = (name: string) => (Array.isArray(value) ? `${path}[]` : `${path}.${MAPS.test(path) ? '*' : name}`);
  const entries = typeof value === 'object' && value !== null ? Object.entries(value) : [];
  return [[path, value], ...entries.flatMap(([name, one]) => flattened(inner(name), one))];
}

/** What a script that was written for `then` would miss. New fields are no break, nor is output where there was none. */
export function breaksOf(then: Outcome, today: Outcome, call: Call): string[] {
  const isMeasured = measures(call);
  const breaks = then.exitCode === today.exitCode ? [] : [`exit code ${then.exitCode} is ${today.exitCode}`];
  if (then.stdout !== 'nothing' && then.stdout !== today.stdout)
    return [...breaks, `${then.stdout} is ${today.stdout}`];
  // After success in place of failure, or the reverse, no field is the same.
  if ('error' in then.fields !== 'error' in today.fields && then.stdout === 'JSON')
    return [...breaks, 'error' in today.fields ? 'it fails' : 'it succeeds'];
  for (const [path, was] of Object.entries(then.fields)) {
    const is = today.fields[path];
    if (is === undefined) {
      if (isExpected(path, today, isMeasured)) breaks.push(`${path} is missing`);
      continue;
    }
    const lost = was.filter((one) => one !== 'null' && !is.includes(one));
    if (lost.length > 0 && !(isMeasured && is.join() === 'null')) breaks.push(`${path} ${lost.join()} is ${is.join()}`);
  }
  return breaks;
}

/** False below a field that is missing or null, which is reported itself, and for entries that a measurement may lack. */
function isExpected(path: string, { fields }: Outcome, isMeasured: boolean): boolean {
  const [, parent, last = ''] = /^(.*)(\[\]|\.[^.[]+)$/.exec(path) ?? [];
  if (parent === undefined) return true;
  if (isMeasured && (last === '[]' || last === '.*' || UNDER_LOAD.test(path))) return false;
  return fields[parent]?.includes(last === '[]' ? 'list' : 'object') ?? false;
}
