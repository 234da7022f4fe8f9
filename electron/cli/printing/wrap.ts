/** Wraps prose at spaces. A command is never broken, so that it can be copied. Pure. */

/** The spaces before a line's text, with its bullet, number, time or short label. Continuation lines are indented as far. */
const LEAD = /^ *(?:[-✓] |\d+\. |[\d-]{10} [\d:]{8} \S+  |[A-Za-z][a-z ]{0,9}: +)?/;
/** A command ends with its sentence or its line. The quoted words in it may contain anything. */
const ARGUMENTS = String.raw`(?:'[^']*'|"[^"]*"|(?![.,;)]+(?: |$)).)*\S*`;
/** Assignments before a program belong to its command. */
const VARIABLES = String.raw`(?:[A-Z][A-Z_]*=(?:'[^']*'|\S*) )*`;
/** Synod's own command anywhere, and the programs that its messages advise, after a colon or at the start. */
const PROGRAM = String.raw`${VARIABLES}(?:npm run )?synod (?=[a-z-])|(?<=^ *|: +)${VARIABLES}(?:sudo|ssh[\w-]*|etcdctl|eval|export|systemctl|journalctl|loginctl|chmod|chown|mkdir|rm|nft|ufw|firewall-cmd|apt|apt-get|dnf|timedatectl|openssl|curl) `;
const QUOTED = String.raw`\(?(?:\x60[^\x60]*\x60|"synod [^"]*")\S*`;
/** A number stays with its unit. */
const QUANTITY = String.raw`\S*\d (?:m?s|min|h|%|[KMGT]i?B)(?![\w-])\S*`;
const TIME = String.raw`\(?\d{4}-\d\d-\d\d \d\d:\d\d:\d\d (?:UTC|[+-]\d)\S*`;
const UNBROKEN = new RegExp(` *(?:${QUOTED}|\\(?(?:${PROGRAM})${ARGUMENTS}|${TIME}|${QUANTITY}|\\S+)`, 'g');

/** A word or command that is longer than `width` gets a line of its own. */
export function wrapText(text: string, width: number, indent = ''): string[] {
  if (text.length <= width) return [text];
  const lines: string[] = [];
  let line = '';
  for (const word of text.match(UNBROKEN) ?? []) {
    // A label stays with its first word.
    if (line.length > indent.length && line.length + word.length > width) {
      lines.push(line);
      line = indent + word.trimStart();
    } else line += word;
  }
  // The answer to a question is typed after its final space.
  return [...lines, text.endsWith(' ') ? `${line} ` : line];
}

/** Like `wrapText`, with a hanging indent. */
export function wrapLine(line: string, width: number): string[] {
  return wrapText(line, width, ' '.repeat(LEAD.exec(line)?.[0].length ?? 0));
}
