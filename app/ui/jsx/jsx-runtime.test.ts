import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import { jsx, jsxs } from './jsx-runtime.ts';

it('JSX text escapes direction overrides, but not right-to-left text or the values of fields', () => {
  const field = jsx('input', { defaultValue: 'a\u202eb' });
  const line = jsxs('p', { children: ['fix\u202e 1', [' שלום\u200f', '\u2067'], field] });
  expect(renderToStaticMarkup(line)).toBe('<p>fix\\u202e 1 שלום\u200f\\u2067<input value="a\u202eb"/></p>');
});
