/** Markup helpers shared by the report page and its charts. */
import type { DrillPicture } from '../../../contract/drills.ts';

export const WIDTH = 960;

export const COLOURS = `:root { color-scheme: light dark; --text: #16202c; --soft: #5a6675; --line: #d5dbe2; --back: #fff; --data: #1769aa; --fault: #d9680f; --bad: #b42318; --good: #18794e }
@media (prefers-color-scheme: dark) { :root { --text: #e6ebf1; --soft: #9aa7b6; --line: #313b47; --back: #13171d; --data: #63b3ed; --fault: #ff922b; --bad: #ff8a7a; --good: #5cd394 } }`;

const SHAPES = `text { fill: var(--soft); font: 12px system-ui, sans-serif } text.strong { fill: var(--text) } line { stroke: var(--line) }
rect { fill: var(--data) } rect.bad { fill: var(--bad) } rect.gap { fill: var(--back) } rect.unknown { fill: var(--soft) } rect.fault { fill: var(--fault) } rect.shade { fill: var(--fault); opacity: .16 }`;

/** Escapes text for HTML and SVG. XML forbids control characters and a few others. */
export function safe(text: string): string {
  return text
    .replaceAll(/[^\P{Cc}\n\t]|[\p{Cs}\ufffe\uffff]/gu, '')
    .replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

export function element(name: string, attributes: Record<string, string | number>, text = ''): string {
  const written = Object.entries(attributes).map(
    ([key, value]) => `${key}="${typeof value === 'number' ? Number(value.toFixed(1)) : safe(value)}"`,
  );
  return `<${name} ${written.join(' ')}>${safe(text)}</${name}>`;
}

/** A caption for the range between two x coordinates. It extends towards the side with more room. */
export function caption(text: string, { left, right, y }: { left: number; right: number; y: number }): string {
  const place = WIDTH - left > right ? { x: left } : { x: right, 'text-anchor': 'end' };
  return element('text', { ...place, y, class: 'strong' }, text);
}

export function picture(title: string, height: number, shapes: readonly string[]): DrillPicture {
  const frame = `xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" role="img" aria-label="${safe(title)}"`;
  return { title, svg: `<svg ${frame}><style>${COLOURS}${SHAPES}</style>${shapes.join('')}</svg>` };
}
