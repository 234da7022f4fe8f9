/**
 * The file of a drill. YAML, since people write it by hand and put comments into it:
 *
 *   name: leader-alone
 *   about: The leader loses all its links, and the others go on without it.
 *   steps:
 *     - wait: 2 s
 *     - isolate: leader
 *       for: 15 s
 *     - wait: 5 to 8 s
 *     - heal: all
 *   expect:
 *     write gap: 5 s
 *   abort:
 *     write gap: 30 s
 *   budget: 2 min
 *
 * A wrong file is refused with the line and what may stand there.
 */
import { isMap, isScalar, isSeq, LineCounter, type Node, type Pair, parseDocument } from 'yaml';
import { FailureError } from '../../failures/failure.ts';
import { type Duration, parseDuration } from './duration.ts';
import { expectationKinds } from './expectations.ts';
import { stepKinds } from './steps.ts';

export interface DrillStep {
  readonly verb: string;
  /** Whom or what: a role, a node's name, a shape, or a duration as text. */
  readonly of: string;
  /** After that a fault ends by itself. */
  readonly lasts: Duration | null;
}

export interface Drill {
  readonly name: string;
  readonly about: string;
  readonly steps: readonly DrillStep[];
  /** By the names of expectations.ts, as they were written. */
  readonly expect: ReadonlyMap<string, string>;
  readonly abortGapMs: number;
  readonly budgetMs: number;
}

const NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;
const MAX_STEPS = 100;
const MAX_BUDGET_MS = 3_600_000;
const DEFAULT_BUDGET_MS = 5 * 60_000;
const DEFAULT_ABORT_GAP_MS = 30_000;
const KEYS = ['name', 'about', 'steps', 'expect', 'abort', 'budget'];

/** `source`: what messages call the file. Throws FailureError `drillInvalid`. */
export function parseDrill(text: string, source: string): Drill {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, schema: 'core', version: '1.2' });
  const refuse = (at: Node | null, message: string): never => {
    const { line } = lines.linePos(at?.range?.[0] ?? 0);
    throw invalid(`${source}, line ${line}: ${message}`);
  };
  const [error] = document.errors;
  if (error) throw invalid(`${source}, line ${error.linePos?.[0].line ?? 1}: ${error.message.split('\n')[0]}`);
  const root = document.contents;
  if (!isMap(root)) return refuse(null, `a drill has the entries ${KEYS.join(', ')}; this file has none of them.`);
  const given = entriesOf(root.items, { allowed: KEYS, refuse });
  const textOf = (key: string) => {
    const node = given.get(key);
    if (node === undefined) return null;
    return textIn(node) ?? refuse(node, `"${key}" must be a text.`);
  };
  const name = textOf('name');
  if (name === null || !NAME.test(name))
    return refuse(
      given.get('name') ?? root,
      'a drill needs a "name" of small letters, digits and "-", such as leader-alone.',
    );
  const steps = given.get('steps');
  if (!isSeq(steps) || steps.items.length === 0)
    return refuse(steps ?? root, 'a drill needs "steps": a list, each line beginning with "-".');
  if (steps.items.length > MAX_STEPS) return refuse(steps, `a drill has ${MAX_STEPS} steps at most.`);
  const budget = durationOf(given.get('budget'), { what: '"budget"', otherwise: DEFAULT_BUDGET_MS, refuse });
  if (budget > MAX_BUDGET_MS) return refuse(given.get('budget') ?? root, 'a drill may take one hour at most.');
  const abort = given.get('abort');
  const aborts = abort === undefined ? null : mapOf(abort, { what: '"abort"', allowed: ['write gap'], refuse });
  return {
    name,
    about: textOf('about') ?? '',
    steps: steps.items.map((item) => stepOf(item as Node, refuse)),
    expect: expectationsOf(given.get('expect'), refuse),
    abortGapMs: durationOf(aborts?.get('write gap'), { what: '"write gap"', otherwise: DEFAULT_ABORT_GAP_MS, refuse }),
    budgetMs: budget,
  };
}

type Refuse = (at: Node | null, message: string) => never;

function stepOf(item: Node, refuse: Refuse): DrillStep {
  const verbs = Object.keys(stepKinds);
  const given = mapOf(item, { what: 'a step', allowed: [...verbs, 'for'], refuse });
  const [verb, ...more] = [...given.keys()].filter((key) => key !== 'for');
  if (verb === undefined || more.length > 0) return refuse(item, `a step does one of ${verbs.join(', ')}.`);
  const node = given.get(verb);
  const of = textIn(node) ?? refuse(node ?? item, `say what to ${verb}.`);
  const kind = stepKinds[verb as keyof typeof stepKinds];
  const flaw = kind.flawOf(of);
  if (flaw !== null) return refuse(node ?? item, flaw);
  const lastsNode = given.get('for');
  if (!kind.lasts)
    return lastsNode === undefined ? { verb, of, lasts: null } : refuse(lastsNode, `"${verb}" has no "for".`);
  const lasts = parseDuration(textIn(lastsNode));
  if (lasts === null && lastsNode !== undefined)
    return refuse(lastsNode, '"for" is a time such as "20 s", or "10 to 20 s" to draw one.');
  if (lasts === null)
    return refuse(lastsNode ?? item, `"${verb}" needs "for", such as "for: 20 s": then it ends by itself.`);
  if (lasts.fromMs < 1000 || lasts.toMs > MAX_BUDGET_MS)
    return refuse(lastsNode ?? item, '"for" is 1 s at least and 1 h at most.');
  return { verb, of, lasts };
}

function expectationsOf(node: Node | undefined, refuse: Refuse): Map<string, string> {
  if (node === undefined) return new Map();
  const names = Object.keys(expectationKinds);
  const given = mapOf(node, { what: '"expect"', allowed: names, refuse });
  return new Map(
    [...given].map(([name, value]) => {
      const text = textIn(value) ?? '';
      const flaw = expectationKinds[name as keyof typeof expectationKinds].flawOf(text);
      return flaw === null ? [name, text] : refuse(value, flaw);
    }),
  );
}

function durationOf(node: Node | undefined, at: { what: string; otherwise: number; refuse: Refuse }): number {
  if (node === undefined) return at.otherwise;
  const duration = parseDuration(textIn(node));
  return duration?.toMs ?? at.refuse(node, `${at.what} is a time such as "30 s" or "2 min".`);
}

function mapOf(node: Node, at: { what: string; allowed: readonly string[]; refuse: Refuse }): Map<string, Node> {
  if (!isMap(node)) return at.refuse(node, `${at.what} has entries such as "${at.allowed[0]}: …".`);
  return entriesOf(node.items as Pair<Node, Node | null>[], at);
}

function entriesOf(
  items: readonly Pair<Node, Node | null>[],
  { allowed, refuse }: { allowed: readonly string[]; refuse: Refuse },
): Map<string, Node> {
  return new Map(
    items.map(({ key, value }) => {
      const name = isScalar(key) ? String(key.value) : '';
      if (!allowed.includes(name)) return refuse(key, `"${name}" is not known here. Known: ${allowed.join(', ')}.`);
      return [name, value ?? key];
    }),
  );
}

/** null: it holds no text. */
function textIn(node: Node | undefined): string | null {
  if (!isScalar(node)) return null;
  const { value } = node;
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? String(value).trim()
    : null;
}

function invalid(message: string): FailureError {
  return new FailureError({
    kind: 'drillInvalid',
    message,
    nextStep: 'Correct the file and check it again. Nothing was changed.',
  });
}
