import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Markdown } from './markdown.tsx';

it('Markdown lists and tables render without a React warning', () => {
  const warn = vi.spyOn(console, 'error').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const text = '## How\n\n- **one**\n- `two`\n\n| a | b |\n|---|---|\n| c | d |\n';
  const html = renderToStaticMarkup(<Markdown text={text} follow={() => undefined} />);
  expect(html.match(/<(li|td)\b/g)).toHaveLength(4);
  expect(warn).not.toHaveBeenCalled();
});
