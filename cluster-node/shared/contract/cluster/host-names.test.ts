import { expect, test } from 'vitest';
import { hostNamesIn } from './host-names.ts';

test("a certificate's names keep their order, and its IPv6 addresses get their usual form", () => {
  const subjectAltName = 'IP Address:2001:DB8:0:0:0:0:0:7, DNS:db1, URI:synod:n-1, IP Address:192.0.2.1';
  expect(hostNamesIn({ subjectAltName })).toEqual(['2001:db8::7', 'db1', '192.0.2.1']);
});
