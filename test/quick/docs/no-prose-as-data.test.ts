/** Messages are for people. Code that reads their words breaks when somebody rewords them, so it decides by kinds. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../../..');

/** The files in which text that is not ours becomes a type, by who wrote the text. */
const readersOf = {
  smartctl: ['smartctl.ts'],
  Linux: ['descriptor-monitor.ts', 'kernel-tables.ts'],
  systemd: ['unit-status.ts'],
  zpool: ['devices/zfs.ts'],
  'the makers of disks': ['hardware/controllers.ts', 'disk-items.ts'],
  OpenSSH: ['askpass.ts', 'client-failure.ts', 'host-key-probe.ts', 'openssh-connect.ts'],
  ssh2: ['ssh2/algorithms.ts', 'ssh2/connect.ts', 'keys/private-key.ts'],
  'commands on a host': ['ssh-error.ts', 'ssh/elevation.ts', 'probes/input-rules.ts', 'probes/probe.ts', 'scrub.ts'],
  PEM: [
    'keys/agent-keys.ts',
    'keys/key-file.ts',
    'certificates/certificates.ts',
    'net/current-tls.ts',
    'ca-files.ts',
    'sealed-keys.ts',
  ],
  OpenSSL: ['certificates/names.ts', 'cluster/host-names.ts'],
  commander: ['cli/main.ts', 'cli/parsing/wrong-use.ts'],
  Electron: ['electron-window.ts'],
  'Node.js': ['agents/agent-link.ts'],
  V8: ['gateway-json.ts'],
  Vite: ['notices/packages.ts'],
  zod: ['failed-calls.ts'],
};

const SEARCHES = /^(includes|startsWith|endsWith|indexOf|lastIndexOf|match|matchAll|search|split|replace|replaceAll)$/;
const MESSAGE =
  /(\b(message|reason|why|problem|title|outcome|detail|headline|summary|nextStep|alarm|step)|\.(text|label))\)?$/;
/** Two words in a row. */
const PHRASE = /(?<![\\\w])[a-z]{2,} [a-z]{2,}/i;
/** A word that is not part of an escape or of a class of characters. */
const WORD = /(?<![\\\w[{-])[a-z]{4,}/i;

/** The lines that search a text for a phrase, search a message for a word, or compare a message with a phrase. */
function offending(source: string, name = 'example.ts'): string[] {
  const file = ts.createSourceFile(name, source, {
    languageVersion: ts.ScriptTarget.Latest,
    jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
  });
  const constants = new Map(
    file.statements
      .filter(ts.isVariableStatement)
      .flatMap(({ declarationList }) => declarationList.declarations)
      .map((one) => [one.name.getText(file), one.initializer]),
  );
  const literal = (given: ts.Node | undefined): string => {
    const node = given && ts.isIdentifier(given) ? constants.get(given.text) : given;
    if (node && ts.isTemplateExpression(node))
      return [node.head, ...node.templateSpans.map((span) => span.literal)].map(({ text }) => text).join('\0');
    return node && ts.isLiteralExpression(node) ? node.text : '';
  };
  const isMessage = (node: ts.Node | undefined): boolean =>
    node !== undefined && (ts.isBinaryExpression(node) ? isMessage(node.left) : MESSAGE.test(node.getText(file)));
  const searches = (text: ts.Node | undefined, pattern: ts.Node | undefined) =>
    (isMessage(text) ? WORD : PHRASE).test(literal(pattern));
  const equals = (text: ts.Node, other: ts.Node) => isMessage(text) && PHRASE.test(literal(other));
  /** A list of phrases that a message is looked up in. */
  const listsPhrases = (list: ts.Node): boolean => {
    const node = ts.isIdentifier(list) ? constants.get(list.text) : list;
    const [array] = node && ts.isNewExpression(node) ? (node.arguments ?? []) : [node];
    return !!array && ts.isArrayLiteralExpression(array) && array.elements.some((one) => PHRASE.test(literal(one)));
  };
  const reads = (node: ts.Node): boolean => {
    if (ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression)) {
      const [{ expression: receiver, name: method }, [first]] = [node.expression, node.arguments];
      if (/^(has|includes)$/.test(method.text) && isMessage(first) && listsPhrases(receiver)) return true;
      if (method.text !== 'test' && method.text !== 'exec')
        return SEARCHES.test(method.text) && searches(receiver, first);
      return searches(first, receiver);
    }
    if (ts.isSwitchStatement(node))
      return node.caseBlock.clauses.some((one) => ts.isCaseClause(one) && equals(node.expression, one.expression));
    if (!ts.isBinaryExpression(node) || !/^[=!]==$/.test(node.operatorToken.getText(file))) return false;
    return equals(node.left, node.right) || equals(node.right, node.left);
  };
  const found: string[] = [];
  const visit = (node: ts.Node): void => {
    if (reads(node)) found.push(node.getText(file).split('\n', 1).join());
    ts.forEachChild(node, visit);
  };
  visit(file);
  return found;
}

it('no product code branches on the text of a message', () => {
  const files = globSync('{app,electron,cluster-node}/**/*.{ts,tsx}', { cwd: root }).filter(
    (file) => !/\.test\.|contract\/etcd\/|\/migrations\//.test(file),
  );
  expect(files.length).toBeGreaterThan(500);
  const found = files
    .filter(
      (file) =>
        !Object.values(readersOf)
          .flat()
          .some((end) => file.endsWith(`/${end}`)),
    )
    .flatMap((file) => offending(readFileSync(join(root, file), 'utf8'), file).map((line) => `${file}: ${line}`));
  expect(found).toEqual([]);
});

it.each([
  "outcome === 'unknown' || reason.includes('may still')",
  "sample.alarms.some((one) => one.includes('puts are refused'))",
  'const SAID = `code ${dataRefused} (`; reason?.includes(SAID)',
  "error.message.includes('compacted')",
  '/is not connected|has not caught up/.test(outcome.reason)',
  "/sleeps/.exec(failure.message ?? '')",
  "facts.message.replace(/(?:\\. N|; n)othing was changed\\.$/, '.')",
  "const NOT_UNDERSTOOD = 'it is not understood'; at.why === NOT_UNDERSTOOD",
  "const starting = new Set(['Start', 'Start node']); starting.has(step)",
  "switch (one.step) { case 'Start node': break; }",
])('the check for code that parses messages flags %s', (source) => {
  expect(offending(source)).toHaveLength(1);
});

it.each(["message.replace(/\\.?$/, '.')", "outcome === 'unknown'", 'message.includes(host)', "path.endsWith('.json')"])(
  'the check for code that parses messages allows %s',
  (source) => expect(offending(source)).toEqual([]),
);
