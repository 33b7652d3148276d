import { expect, test } from 'vitest';
import { parseConfigFile } from '../../../src/config/file.ts';
import { parseManifestObjects } from '../../../src/config/release/manifest-documents.ts';
import { parseKubeObjects } from '../../../src/releases/whole-release/objects/documents.ts';

const FENCE = '```';
const CONFIG = 'deployment: web\nmetrics:\n  - preset: auto\n';
const MANIFEST = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: web\ndata:\n  a: b\n  c: d\n';
const README = `  readme: |\n    ${FENCE}\n    \u00a0a:\u00a0b\n    ${FENCE}\n`;

const readConfig = (text: string) => parseConfigFile({ path: 'canary.yml', text }).issues;
const readManifest = (text: string) =>
  parseManifestObjects('a.yaml', text, { findConversions: () => undefined }).issues;

test.each([
  ['Markdown', 1, `${FENCE}yaml\n${CONFIG}${FENCE}\n`, readConfig],
  ['Markdown', 4, `${CONFIG}${FENCE}\n`, readConfig],
  ['U+00A0', 1, 'deployment:\u00a0web\n', readConfig],
  ['U+00A0', 3, CONFIG.replace('  -', '\u00a0\u00a0-'), readConfig],
  ['U+00A0', 3, CONFIG.replace('- ', '-\u00a0'), readConfig],
  ['Markdown', 1, `${FENCE}yaml\n${MANIFEST}${FENCE}\n`, readManifest],
  ['U+00A0', 4, MANIFEST.replace('name: ', 'name:\u00a0'), readManifest],
])('a config file or `manifest` gets an error that names %s on line %i of %j', (cause, line, text, read) => {
  expect(read(text)).toMatchObject([
    { rule: 'invalid-yaml', position: { line }, message: expect.stringContaining(cause) },
  ]);
});

test.each([
  ['Markdown', 1, `${FENCE}yaml\n${MANIFEST}${FENCE}\n`],
  ['Markdown', 1, `~~~\n---\n${MANIFEST}`],
  ['Markdown', 16, `${MANIFEST}---\n${MANIFEST}${FENCE}\n`],
  ['no-break', 7, MANIFEST.replace('  c', '\u00a0\u00a0c')],
  ['no-break', 4, MANIFEST.replaceAll('  ', '\u00a0\u00a0')],
  ...Object.entries({ apiVersion: 1, kind: 2, name: 4, a: 6, c: 7 }).map(([key, line]): [string, number, string] => [
    'no-break',
    line,
    MANIFEST.replace(`${key}: `, `${key}:\u00a0`),
  ]),
])('`apply` gets an error that names %s on line %i of %j', (cause, line, text) => {
  expect(parseKubeObjects('a.yaml', text)).toMatchObject({
    problem: expect.stringMatching(`^a.yaml:${line} .*${cause}`),
  });
});

test('a fence and a no-break space inside a value are kept, and are not blamed for another error', () => {
  const readme = `${FENCE}\n\u00a0a:\u00a0b\n${FENCE}\n`;

  expect(parseKubeObjects('a.yaml', MANIFEST + README)).toMatchObject({ value: [{ data: { readme } }] });
  expect(readManifest(MANIFEST + README)).toEqual([]);
  expect(readConfig(`metrics:\n- name: a\u00a0b\n${README.replace('readme', 'query')}`)).toEqual([]);
  expect(parseKubeObjects('a.yaml', `${MANIFEST}${README}  e: [`)).toMatchObject({
    problem: expect.not.stringMatching(/Markdown|no-break/),
  });
});
