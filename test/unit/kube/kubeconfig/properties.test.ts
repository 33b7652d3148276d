import { setImmediate as turn } from 'node:timers/promises';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { listKubeconfigSecrets } from '../../../../src/config/secrets/kubeconfig-secrets.ts';
import { listInputSecrets } from '../../../../src/config/secrets/secrets.ts';
import { loadKubeconfig } from '../../../../src/kube/kubeconfig/load.ts';
import { classifyKubeconfigInput } from '../../../../src/kube/kubeconfig/text.ts';
import { cases } from '../../../many.ts';

const SEEDED = { seed: 20_261_219, numRuns: 1_000 };
/** A piece this long tells something of a credential. */
const PIECE = 12;

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';
/** None of them is a word, so that no sentence has a piece of one. */
const secret = fc
  .string({ unit: fc.constantFrom(...LETTERS), minLength: 24, maxLength: 120 })
  .map((text) => `7aK${text}`);
const base64 = (text: string | Buffer): string => Buffer.from(text).toString('base64');

const user = fc.oneof(
  fc.record({ token: secret }),
  fc.record({ username: fc.constant('bot'), password: secret }),
  fc.record({ 'client-certificate-data': fc.constant('Y2VydA=='), 'client-key-data': secret.map(base64) }),
  fc.record({ tokenFile: secret }),
  fc.record({ 'client-key': secret }),
  secret.map((value) => ({ exec: { command: 'login', env: [{ name: 'CLIENT_SECRET', value }] } })),
  secret.map((value) => ({ exec: { command: 'login', args: ['--client-secret', value] } })),
  secret.map((value) => ({ 'auth-provider': { name: 'oidc', config: { 'id-token': value } } })),
);

const document = fc.tuple(user, fc.boolean(), fc.boolean()).map(([credentials, isJson, isWhole]) => {
  const content = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'production', cluster: { server: 'https://k8s.example' } }],
    users: [{ name: 'deployer', user: credentials }],
    contexts: [{ name: 'main', context: { cluster: isWhole ? 'production' : 'gone', user: 'deployer' } }],
    ...(isWhole ? { 'current-context': 'main' } : {}),
  };
  return { credentials, text: isJson ? JSON.stringify(content) : stringify(content) };
});

type Change = (text: string, at: number) => string;
const cut = (text: string, at: number): number => at % (text.length + 1);

/** What people, shells and editors do to a text on its way into a secret. */
const CHANGES: Readonly<Record<string, Change>> = {
  base64,
  base64url: (text) => Buffer.from(text).toString('base64url'),
  'UTF-16 in base64': (text) => base64(Buffer.from(text, 'utf16le')),
  'wrapped lines': (text, at) => text.replaceAll(new RegExp(`[^\\n]{${20 + (at % 80)}}`, 'g'), (line) => `${line}\n`),
  'Windows newlines': (text) => text.replaceAll('\n', '\r\n'),
  'lost newlines': (text) => text.replaceAll('\n', ''),
  'newlines as spaces': (text) => text.replaceAll(/\s+/g, ' '),
  'newlines written out': (text) => text.replaceAll('\n', '\\n'),
  'single quotes': (text) => `'${text}'`,
  'double quotes': (text) => `"${text}"`,
  'a JSON string': (text) => JSON.stringify(text),
  'lost quotes': (text) => text.replaceAll('"', ''),
  'lost indents': (text) => text.replaceAll(/^ +/gm, ''),
  tabs: (text) => text.replaceAll('  ', '\t'),
  'an indent': (text) => text.replaceAll('\n', '\n    '),
  'a lost beginning': (text, at) => text.slice(cut(text, at)),
  'a lost end': (text, at) => text.slice(0, cut(text, at)),
  'a stray character': (text, at) => `${text.slice(0, cut(text, at))}:${text.slice(cut(text, at))}`,
  'a break': (text, at) => `${text.slice(0, cut(text, at))}\n${text.slice(cut(text, at))}`,
  'a byte-order mark': (text) => `\uFEFF${text}`,
};

const changes = fc.array(fc.tuple(fc.constantFrom(...Object.keys(CHANGES)), fc.nat(5_000)), { maxLength: 3 });

const mangled = fc.tuple(document, changes).map(([{ credentials, text }, all]) => ({
  text,
  credentials,
  how: all.map(([name]) => name),
  given: all.reduce((rest, [name, at]) => (CHANGES[name] ?? String)(rest, at), text),
}));

const piecesOf = (text: string): readonly string[] =>
  Array.from({ length: Math.max(0, text.length - PIECE + 1) }, (_, at) => text.slice(at, at + PIECE));

const strings = (value: unknown): readonly string[] =>
  typeof value === 'string' ? [value] : Object.values(value ?? {}).flatMap(strings);

/** The random text of a document, and its base64, in pieces that no message has by chance. */
const secretPieces = (credentials: object, given: string, isEncoded: boolean): ReadonlySet<string> =>
  new Set(
    [...strings(credentials).filter((text) => text.length >= 24), ...(isEncoded ? [given] : [])].flatMap(piecesOf),
  );

const messageOf = (given: string, source: 'input' | 'environment'): string => {
  const loaded = loadKubeconfig({
    kubeconfig: source === 'input' ? given.trim() : null,
    context: null,
    environment: source === 'input' ? {} : { KUBECONFIG: given },
    proxyFor: () => null,
  });
  return loaded.ok ? '' : loaded.problem.message;
};

test('no problem of a kubeconfig has a piece of its credentials or of what was given, however it was mangled', async () => {
  let refused = 0;
  const warnings: Error[] = [];
  const warned = (warning: Error): void => void warnings.push(warning);
  process.on('warning', warned);
  fc.assert(
    fc.property(mangled, fc.constantFrom('input', 'environment'), ({ given, credentials, how }, source) => {
      fc.pre(given.trim() !== '');
      const message = messageOf(given, source);
      const pieces = secretPieces(
        credentials,
        given,
        how.some((name) => name.includes('64')),
      );

      if (message !== '') refused += 1;
      expect(piecesOf(message).filter((piece) => pieces.has(piece))).toEqual([]);
    }),
    SEEDED,
  );
  await turn();
  process.off('warning', warned);
  expect(warnings).toEqual([]);
  expect(refused).toBeGreaterThan(SEEDED.numRuns / 10);
});

test('the masks cover what was given and what was made of it, wherever a credential stands in it', () => {
  fc.assert(
    fc.property(mangled, ({ given, credentials, how }) => {
      const input = given.trim();
      fc.pre(input !== '' && messageOf(input, 'input') === '');
      const read = classifyKubeconfigInput(input);
      const masks = listInputSecrets({ kubeconfig: input });
      const shown = [input, read.kind === 'content' ? read.text : ''].flatMap((text) => text.split('\n'));
      const rests = shown.map((line) => masks.reduce((rest, mask) => rest.replaceAll(mask, ' '), line));
      const pieces = secretPieces(
        credentials,
        input,
        how.some((name) => name.includes('64')),
      );

      expect(rests.flatMap(piecesOf).filter((piece) => pieces.has(piece))).toEqual([]);
    }),
    { ...SEEDED, numRuns: 400 },
  );
});

test('what can be read is read as if it had been given as it was', () => {
  fc.assert(
    fc.property(
      document,
      fc.constantFrom('base64', 'base64url', 'UTF-16 in base64', 'a JSON string'),
      ({ text }, how) => {
        fc.pre(messageOf(text, 'input') === '');
        const given = CHANGES[how]?.(text, 0) ?? '';

        expect(messageOf(given, 'input')).toBe('');
        expect(listKubeconfigSecrets(given)).toEqual(expect.arrayContaining([...listKubeconfigSecrets(text)].slice(1)));
      },
    ),
    { ...SEEDED, numRuns: cases(50, 300) },
  );
});
