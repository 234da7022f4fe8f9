import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import { useForm } from './use-form.ts';

function Form({ port }: { port: string }) {
  const form = useForm({ port }, (values, reject) => {
    reject('port', Number(values.port) > 0 ? null : 'not a port');
    return Number(values.port);
  });
  return `${form.order}, ${form.field('port').problem}`;
}

it('a form yields no value to submit while a field is rejected', () => {
  expect(renderToStaticMarkup(<Form port="22" />)).toBe('22, undefined');
  expect(renderToStaticMarkup(<Form port="0" />)).toBe('null, not a port');
});

function Login() {
  const form = useForm({ user: ' ops ', password: ' a ' }, (values) => Object.values(values).join('|'));
  return `${form.order}|${form.field('user').value}`;
}

it('a form trims submitted values, but neither a password nor the text that is being typed', () => {
  expect(renderToStaticMarkup(<Login />)).toBe('ops| a | ops ');
});
