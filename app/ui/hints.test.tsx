import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import { remedyHints } from './hints.tsx';

it('links once to the page of a remedy', () => {
  const hints = remedyHints([
    { kind: 'showPlan', cluster: 'shop' },
    { kind: 'applyPlan', cluster: 'shop' },
    { kind: 'healFaults' },
  ]);
  expect(hints).toHaveLength(1);
  expect(renderToStaticMarkup(hints)).toContain('href="#/cluster/shop/settings">Settings › General</a>.');
});

it('sets the command as code if the window has no form for a remedy', () => {
  expect(renderToStaticMarkup(remedyHints([{ kind: 'setPrometheus' }]))).toContain(
    '>synod history prometheus URL</code>',
  );
});
