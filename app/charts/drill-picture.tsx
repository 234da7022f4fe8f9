/** A chart of a drill's report. Its shapes are drawn into the page, so that they have the console's font and theme. */
import { createElement, memo } from 'react';
import type { DrillReportSvg } from '../../electron/contract/drills/drills.ts';

/** Keyed by a shape's class, or else by its tag. */
const paints: Readonly<Record<string, string>> = {
  text: 'fill-faint',
  strong: 'fill-text',
  line: 'stroke-line',
  rect: 'fill-accent',
  bad: 'fill-bad',
  gap: 'fill-panel',
  unknown: 'fill-unknown',
  fault: 'fill-fault',
  shade: 'fill-fault/15',
};
const geometry = ['x', 'y', 'x1', 'y1', 'x2', 'y2', 'width', 'height', 'rx'];

export const DrillChart = memo(function Picture({ title, svg }: DrillReportSvg) {
  // Strip the style element first: the content security policy rejects it even in a document that is only parsed.
  const root = new DOMParser().parseFromString(
    svg.replace(/<style>.*?<\/style>/s, ''),
    'image/svg+xml',
  ).documentElement;
  const shapes = Array.from(root.querySelectorAll('text, line, rect'), (shape, key) => {
    const place = Object.fromEntries(geometry.map((name) => [name, shape.getAttribute(name)]));
    const className = paints[shape.getAttribute('class') ?? shape.tagName];
    return createElement(
      shape.tagName,
      { ...place, key, className, textAnchor: shape.getAttribute('text-anchor') },
      shape.textContent,
    );
  });
  return (
    <figure>
      <figcaption className="mb-1 font-semibold">{title}</figcaption>
      <svg
        aria-label={`Chart: ${title}`}
        viewBox={root.getAttribute('viewBox') ?? ''}
        className="name w-full max-w-[1040px] text-2xs"
      >
        {shapes}
      </svg>
    </figure>
  );
});
