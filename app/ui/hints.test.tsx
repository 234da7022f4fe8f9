import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import { remedyHints } from './hints.tsx';

it('several suggested fixes that are made on the same console page give one link to that page', () => {
  const hints = remedyHints([
    { kind: 'showPlan', cluster: 'shop' },
    { kind: 'applyPlan', cluster: 'shop' },
    { kind: 'healFaults' },
  ]);
  expect(hints).toHaveLength(1);
  expect(renderToStaticMarkup(hints)).toContain('href="#/cluster/shop/settings">Settings › General</a>.');
});

it('a suggested fix that the console has no form for is shown as a CLI command', () => {
  expect(renderToStaticMarkup(remedyHints([{ kind: 'setPrometheus' }]))).toContain(
    '>synod history prometheus URL</code>',
  );
});
