import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import { jsx, jsxs } from './jsx-runtime.ts';

it('rendered JSX text escapes Unicode direction overrides, but leaves right-to-left text and the values of input fields unchanged', () => {
  const field = jsx('input', { defaultValue: 'a\u202eb' });
  const line = jsxs('p', { children: ['fix\u202e 1', [' שלום\u200f', '\u2067'], field] });
  expect(renderToStaticMarkup(line)).toBe('<p>fix\\u202e 1 שלום\u200f\\u2067<input value="a\u202eb"/></p>');
});
