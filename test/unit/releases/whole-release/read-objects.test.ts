import { describe, expect, test } from 'vitest';
import type { Program, RunOptions, Tools } from '../../../../src/base/ports/whole-release.ts';
import { readManifestObjects } from '../../../../src/releases/whole-release/objects/convert.ts';
import { parseKubeObjects } from '../../../../src/releases/whole-release/objects/documents.ts';

const SECRET_YAML = 'apiVersion: v1\nkind: Secret\nmetadata: {name: a}\n';
const SECRET = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } };

describe('parseKubeObjects', () => {
  test('gives the items of a typed list, such as SecretList, their kind', () => {
    const text = 'apiVersion: v1\nkind: SecretList\nitems:\n- metadata: {name: a}\n---\nkind: List\nitems:';

    expect(parseKubeObjects('a.yaml', text)).toEqual({ ok: true, value: [SECRET] });
  });

  test('reports the line of a List item that is not a Kubernetes object', () => {
    const text =
      'apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: A, metadata: {name: a}}\n- metadata: {name: b}';

    expect(parseKubeObjects('a.yaml', text)).toEqual({
      ok: false,
      problem: 'a.yaml:5 is not a Kubernetes object: it has no kind',
    });
  });

  test.each([
    ['first', '', 'chart:6'],
    ['later', `---\n# Source: shop/templates/other.yaml\n${SECRET_YAML}`, 'chart:11'],
  ])('names the source template if the %s object of a chart is invalid YAML', (_name, before, position) => {
    expect(
      parseKubeObjects('chart', `${before}---\n# Source: shop/templates/secret.yaml\n${SECRET_YAML}data: *hunter2\n`),
    ).toEqual({
      ok: false,
      problem: expect.stringContaining(
        `${position} (line 4 of an object rendered from shop/templates/secret.yaml) is not valid YAML`,
      ),
    });
  });
});

describe('readManifestObjects', () => {
  const YAML_NEEDING_CONVERSION = `${SECRET_YAML}args: [hunter2:]\n`;
  const CONVERTED = { ...SECRET, args: ['hunter2:'] };
  const formatHelmOutput = (json: string): string =>
    `---\n# Source: convert/templates/json.yaml\njson: "${btoa(json)}"\n`;

  /**
   * Mocks the external tools. A program missing from `outputs` is not installed. A program whose output is null fails,
   * and echoes its input to stderr.
   */
  const createMockTools = (outputs: Partial<Record<Program, string | null>>) => {
    const calls: ({ readonly program: Program; readonly args: readonly string[] } & RunOptions)[] = [];
    const files: string[] = [];
    const run: Tools['run'] = async (program, args, options) => {
      const stdout = outputs[program];
      if (stdout === undefined) return { kind: 'not-installed' };
      calls.push({ program, args, ...options });
      return { kind: 'exited', code: stdout === null ? 1 : 0, stdout: stdout ?? '', stderr: options?.stdin ?? '' };
    };
    const writeFile = (name: string, content: string | Uint8Array): string => {
      files.push(String(content));
      return `private/${name}`;
    };
    const folder = {
      path: 'private',
      run,
      writeFile,
      writeSecret: () => 'private/secret',
      readFile: () => null,
    };
    const tools: Tools = {
      env: {},
      nodePath: 'node',
      readPath: () => null,
      run,
      withFolder: (use) => use(folder),
      loadManifests: () => ({ kind: 'files', files: [] }),
    };
    return { tools, calls, files };
  };

  test('runs neither kubectl nor Helm for a file that the built-in parser accepts', async () => {
    const { tools, calls } = createMockTools({ kubectl: null, helm: null });

    expect(await readManifestObjects(tools, 'a.yaml', SECRET_YAML)).toEqual({ ok: true, value: [SECRET] });
    expect(calls).toEqual([]);
  });

  test.each([
    ['kubectl', { kubectl: JSON.stringify(CONVERTED, null, 4) }],
    ['helm', { helm: formatHelmOutput(JSON.stringify(CONVERTED)) }],
  ])(
    "uses %s to convert only the rejected document, via stdin and without the job's kubeconfig",
    async (program, outputs) => {
      const { tools, calls, files } = createMockTools(outputs);

      expect(
        await readManifestObjects(tools, 'a.yaml', `${SECRET_YAML}---\n${YAML_NEEDING_CONVERSION}---\n${SECRET_YAML}`),
      ).toEqual({
        ok: true,
        value: [SECRET, CONVERTED, SECRET],
      });
      expect(calls).toMatchObject([{ program, extraEnv: { KUBECONFIG: 'private/kubeconfig' } }]);
      expect([...files, ...calls.flatMap(({ args }) => args)].join()).not.toContain('hunter2');
    },
  );

  test.each([
    ['no tool is installed', {}],
    ['both kubectl and Helm reject the manifest', { kubectl: null, helm: formatHelmOutput('{"Error":"hunter2"}') }],
    ['Helm may have rounded an integer', { helm: formatHelmOutput(JSON.stringify({ ...CONVERTED, id: 2 ** 53 })) }],
  ])("keeps the built-in parser's error if %s", async (_name, outputs) => {
    expect(await readManifestObjects(createMockTools(outputs).tools, 'a.yaml', YAML_NEEDING_CONVERSION)).toEqual({
      ok: false,
      problem: expect.stringMatching(/^a\.yaml:4 is not valid YAML(?!.*hunter2)/),
    });
  });

  test.each([
    [
      'aliases that a syntax error hides from the size limit',
      `${YAML_NEEDING_CONVERSION}a: &a ${'x'.repeat(50_000)}\nb: [${Array(9_000).fill('*a')}]`,
    ],
    ['a second document that the tool would ignore', `${YAML_NEEDING_CONVERSION}...\n${SECRET_YAML}`],
    ['an indented object, of which the tool would ignore the end', `${SECRET_YAML.replace(/^(?=.)/gm, ' ')}data: {}`],
    ['objects in braces, of which the tool would read only the first', '---\n{a: 1}\n{a: 2}'],
    ['an integer that would be rounded', `${SECRET_YAML}id: 9007199254740993`],
  ])('does not pass a manifest to kubectl for conversion if it has %s', async (_name, text) => {
    const { tools, calls } = createMockTools({ kubectl: JSON.stringify(CONVERTED) });

    expect(await readManifestObjects(tools, 'a.yaml', text)).toMatchObject({ ok: false });
    expect(calls).toEqual([]);
  });
});

test('rejects an integer above 2^53, except in manifests that Helm applies itself', () => {
  const text = 'apiVersion: example.com/v1\nkind: Quota\nmetadata: { name: a }\nspec: { limit: 9007199254740993 }\n';

  expect([
    parseKubeObjects('a.yaml', text).ok,
    parseKubeObjects('a.yaml', text, { mayRoundIntegers: true }).ok,
  ]).toEqual([false, true]);
});
