import { setImmediate as turn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { loadKubeconfig } from '../../src/base/kubeconfig/load.ts';
import { classifyKubeconfigInput } from '../../src/base/kubeconfig/text.ts';
import { listKubeconfigSecrets } from '../../src/config/secrets/kubeconfig-secrets.ts';
import { listInputSecrets } from '../../src/config/secrets/secrets.ts';
import { chooseCaseCount } from '../case-sampling.ts';

const PROPERTY_OPTIONS = { seed: 20_261_219, numRuns: 1_000 };
/** This many consecutive characters of a credential count as a leak. */
const MIN_LEAK_LENGTH = 12;

const ALPHANUMERICS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';
/** Generates secrets that are never ordinary words, so that no message contains part of one by chance. */
const anySecret = fc
  .string({ unit: fc.constantFrom(...ALPHANUMERICS), minLength: 24, maxLength: 120 })
  .map((text) => `7aK${text}`);
const toBase64 = (text: string | Buffer): string => Buffer.from(text).toString('base64');

const anyUser = fc.oneof(
  fc.record({ token: anySecret }),
  fc.record({ username: fc.constant('bot'), password: anySecret }),
  fc.record({ 'client-certificate-data': fc.constant('Y2VydA=='), 'client-key-data': anySecret.map(toBase64) }),
  fc.record({ tokenFile: anySecret }),
  fc.record({ 'client-key': anySecret }),
  anySecret.map((value) => ({ exec: { command: 'login', env: [{ name: 'CLIENT_SECRET', value }] } })),
  anySecret.map((value) => ({ exec: { command: 'login', args: ['--client-secret', value] } })),
  anySecret.map((value) => ({ 'auth-provider': { name: 'oidc', config: { 'id-token': value } } })),
);

const anyKubeconfig = fc.tuple(anyUser, fc.boolean(), fc.boolean()).map(([credentials, isJson, isValid]) => {
  const content = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'production', cluster: { server: 'https://k8s.example' } }],
    users: [{ name: 'deployer', user: credentials }],
    contexts: [{ name: 'main', context: { cluster: isValid ? 'production' : 'gone', user: 'deployer' } }],
    ...(isValid ? { 'current-context': 'main' } : {}),
  };
  return { credentials, text: isJson ? JSON.stringify(content) : stringify(content) };
});

type Mangling = (text: string, position: number) => string;
const toTextOffset = (text: string, position: number): number => position % (text.length + 1);

/** Ways in which people, shells and editors mangle a kubeconfig before it reaches a GitHub secret. */
const MANGLINGS: Readonly<Record<string, Mangling>> = {
  base64: toBase64,
  base64url: (text) => Buffer.from(text).toString('base64url'),
  'UTF-16 in base64': (text) => toBase64(Buffer.from(`\uFEFF${text}`, 'utf16le')),
  'wrapped lines': (text, position) =>
    text.replaceAll(new RegExp(`[^\\n]{${20 + (position % 80)}}`, 'g'), (line) => `${line}\n`),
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
  'a lost beginning': (text, position) => text.slice(toTextOffset(text, position)),
  'a lost end': (text, position) => text.slice(0, toTextOffset(text, position)),
  'a stray character': (text, position) =>
    `${text.slice(0, toTextOffset(text, position))}:${text.slice(toTextOffset(text, position))}`,
  'a break': (text, position) =>
    `${text.slice(0, toTextOffset(text, position))}\n${text.slice(toTextOffset(text, position))}`,
  'a byte-order mark': (text) => `\uFEFF${text}`,
};

const anyManglings = fc.array(fc.tuple(fc.constantFrom(...Object.keys(MANGLINGS)), fc.nat(5_000)), { maxLength: 3 });

const anyMangledKubeconfig = fc.tuple(anyKubeconfig, anyManglings).map(([{ credentials, text }, manglings]) => ({
  text,
  credentials,
  how: manglings.map(([name]) => name),
  given: manglings.reduce((rest, [name, position]) => (MANGLINGS[name] ?? String)(rest, position), text),
}));

const listLeakSubstrings = (text: string): readonly string[] =>
  Array.from({ length: Math.max(0, text.length - MIN_LEAK_LENGTH + 1) }, (_, position) =>
    text.slice(position, position + MIN_LEAK_LENGTH),
  );

const listNestedStrings = (value: unknown): readonly string[] =>
  typeof value === 'string' ? [value] : Object.values(value ?? {}).flatMap(listNestedStrings);

/**
 * Returns all substrings of the credentials, and of the whole input if it is base64, that are long enough to count as a
 * leak.
 */
const collectSecretSubstrings = (credentials: object, kubeconfig: string, isEncoded: boolean): ReadonlySet<string> =>
  new Set(
    [...listNestedStrings(credentials).filter((text) => text.length >= 24), ...(isEncoded ? [kubeconfig] : [])].flatMap(
      listLeakSubstrings,
    ),
  );

const getLoadError = (kubeconfig: string, source: 'input' | 'environment'): string => {
  const result = loadKubeconfig({
    kubeconfig: source === 'input' ? kubeconfig.trim() : null,
    contextName: null,
    env: source === 'input' ? {} : { KUBECONFIG: kubeconfig },
    findProxy: () => null,
  });
  return result.ok ? '' : result.problem.message;
};

test('no kubeconfig error leaks part of a credential, however the kubeconfig is mangled', async () => {
  let rejectedCount = 0;
  const warnings: Error[] = [];
  const onWarning = (warning: Error): void => void warnings.push(warning);
  process.on('warning', onWarning);
  await fc.assert(
    fc.property(
      anyMangledKubeconfig,
      fc.constantFrom('input', 'environment'),
      ({ given, credentials, how }, source) => {
        fc.pre(given.trim() !== '');
        const message = getLoadError(given, source);
        const pieces = collectSecretSubstrings(
          credentials,
          given,
          how.some((name) => name.includes('64')),
        );

        if (message !== '') rejectedCount += 1;
        expect(listLeakSubstrings(message).filter((piece) => pieces.has(piece))).toEqual([]);
      },
    ),
    PROPERTY_OPTIONS,
  );
  await turn();
  process.off('warning', onWarning);
  expect(warnings).toEqual([]);
  expect(rejectedCount).toBeGreaterThan(PROPERTY_OPTIONS.numRuns / 10);
});

test('the masks cover every credential in a mangled kubeconfig, both as given and decoded', async () => {
  await fc.assert(
    fc.property(anyMangledKubeconfig, ({ given, credentials, how }) => {
      const input = given.trim();
      fc.pre(input !== '' && getLoadError(input, 'input') === '');
      const classified = classifyKubeconfigInput(input);
      const masks = listInputSecrets({ kubeconfig: input });
      const lines = [input, classified.kind === 'content' ? classified.text : ''].flatMap((text) => text.split('\n'));
      const maskedLines = lines.map((line) => masks.reduce((rest, mask) => rest.replaceAll(mask, ' '), line));
      const pieces = collectSecretSubstrings(
        credentials,
        input,
        how.some((name) => name.includes('64')),
      );

      expect(maskedLines.flatMap(listLeakSubstrings).filter((piece) => pieces.has(piece))).toEqual([]);
    }),
    { ...PROPERTY_OPTIONS, numRuns: 400 },
  );
});

test('an encoded kubeconfig loads like the plain one, and its credentials are still masked', async () => {
  await fc.assert(
    fc.property(anyKubeconfig, fc.constantFrom('base64', 'UTF-16 in base64'), ({ text }, encoding) => {
      fc.pre(getLoadError(text, 'input') === '');
      const kubeconfig = MANGLINGS[encoding]?.(text, 0) ?? '';

      expect(getLoadError(kubeconfig, 'input')).toBe('');
      expect(listKubeconfigSecrets(kubeconfig)).toEqual(
        expect.arrayContaining([...listKubeconfigSecrets(text)].slice(1)),
      );
    }),
    { ...PROPERTY_OPTIONS, numRuns: chooseCaseCount(50, 300) },
  );
});
