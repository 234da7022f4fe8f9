/** Removes what looks like a password, a token or a private key from a text that leaves this computer. */

export const REMOVED = '[removed]';

export const SECRET_NAME = /(?:password|passwd|passphrase|secret|token|authorization|(?:private|api|access)[_-]?key)/i;
const secretForms: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?(-----END [A-Z ]*PRIVATE KEY-----|$)/g, REMOVED],
  [new RegExp(String.raw`(${SECRET_NAME.source}\w{0,20}"?\s?[=:]\s?)"(?:[^"\\]|\\.)*"`, 'gi'), `$1"${REMOVED}"`],
  [
    new RegExp(
      String.raw`(${SECRET_NAME.source}\w{0,20}\s?[=:]\s?|--${SECRET_NAME.source} )('[^']*'|(Bearer |Basic )?[^\s"]+)`,
      'gi',
    ),
    `$1${REMOVED}`,
  ],
  [/(:\/\/[^\s/:@]+:)[^\s@"]+(?=@)/g, `$1${REMOVED}`],
  [/(--user[= ][^\s:]+:)[^\s"]+/g, `$1${REMOVED}`],
];

export function withoutSecrets(text: string): string {
  return secretForms.reduce((rest, [form, by]) => rest.replace(form, by), text);
}
