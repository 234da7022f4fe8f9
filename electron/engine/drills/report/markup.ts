/** Markup helpers shared by the report page and its charts. */
import { escapeDirectionOverrides } from '../../../shared/direction-overrides.ts';
import type { DrillReportSvg } from '../../../contract/drills/drills.ts';

export const DRILL_CHART_WIDTH = 960;

/** The console's palette (app/ui/theme.css). */
export const PALETTE_CSS = `:root { color-scheme: light dark; --text: #171e28; --soft: #5f6a79; --line: #dee2e9; --back: #fff; --data: #4051d3; --fault: #a94e05; --bad: #bf2a2a; --good: #0f7450 }
@media (prefers-color-scheme: dark) { :root { --text: #e6eaf0; --soft: #8b96a6; --line: #252c36; --back: #13171d; --data: #96a5ff; --fault: #ef9650; --bad: #f37d7d; --good: #43bd90 } }`;

const SHAPES = `text { fill: var(--soft); font: 12px system-ui, sans-serif } text.strong { fill: var(--text) } line { stroke: var(--line) }
rect { fill: var(--data) } rect.bad { fill: var(--bad) } rect.gap { fill: var(--back) } rect.unknown { fill: var(--soft) } rect.fault { fill: var(--fault) } rect.shade { fill: var(--fault); opacity: .16 }`;

/** Escapes text for HTML and SVG. XML forbids control characters and a few others. */
export function escapeXml(text: string): string {
  return escapeDirectionOverrides(text)
    .replaceAll(/[^\P{Cc}\n\t]|[\p{Cs}\ufffe\uffff]/gu, '')
    .replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

export function svgElement(name: string, attributes: Record<string, string | number>, text = ''): string {
  const written = Object.entries(attributes).map(
    ([key, value]) => `${key}="${typeof value === 'number' ? Number(value.toFixed(1)) : escapeXml(value)}"`,
  );
  return `<${name} ${written.join(' ')}>${escapeXml(text)}</${name}>`;
}

/** A caption for the range between two x coordinates. It extends towards the side with more room. */
export function svgCaption(text: string, { left, right, y }: { left: number; right: number; y: number }): string {
  const place = DRILL_CHART_WIDTH - left > right ? { x: left } : { x: right, 'text-anchor': 'end' };
  return svgElement('text', { ...place, y, class: 'strong' }, text);
}

export function svgPicture(title: string, height: number, shapes: readonly string[]): DrillReportSvg {
  const frame = `xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${DRILL_CHART_WIDTH} ${height}" role="img" aria-label="${escapeXml(title)}"`;
  return { title, svg: `<svg ${frame}><style>${PALETTE_CSS}${SHAPES}</style>${shapes.join('')}</svg>` };
}
