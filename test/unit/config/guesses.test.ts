// The config parser may use a heuristic to improve an error or raise a warning. A heuristic never changes a value
// silently or rejects valid input.
import { describe, expect, test } from 'vitest';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { TEST_ADAPTER_CATALOG, VALID_INPUTS } from './fixtures.ts';

type StringMap = Readonly<Record<string, string>>;

const buildManifest = (image: string, annotations = '{}'): string => `apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  selector: { matchLabels: { app: checkout } }
  template:
    metadata: { labels: { app: checkout }, annotations: ${annotations} }
    spec: { containers: [{ name: app, image: "${image}" }] }
`;

const parseInputs = (inputs: StringMap, files: StringMap = {}) =>
  parseConfigToSpec(
    {
      inputs: { ...VALID_INPUTS, metrics: '- preset: auto', ...inputs },
      unknownInputs: [],
      file: null,
      readWorkspaceFile: (path) => {
        const text = files[path];
        return text === undefined ? { kind: 'missing' } : { kind: 'read', text };
      },
    },
    TEST_ADAPTER_CATALOG,
  );

const parseManifestInput = (text: string, path = 'web.yaml') =>
  parseInputs({ image: '', manifest: path }, { [path]: text });

const expectAccepted = (result: ReturnType<typeof parseInputs>, value: string, ...rules: readonly string[]): void => {
  expect(result).not.toHaveProperty('issues');
  expect(JSON.stringify({ ...result, warnings: [] })).toContain(value);
  expect(result.warnings.map(({ rule }) => rule)).toEqual(rules);
};

describe('valid input that looks like a mistake', () => {
  test.each([
    ['image', 'ghcr.io/acme/checkout:null', 'image-name-suspect'],
    ['image', '2048', 'image-name-suspect'],
    ['image', 'refs/tags/checkout', 'image-name-suspect'],
    ['deployment', 'config.json', 'deployment-looks-like-file'],
    ['environment', 'eu-$west', 'environment-name-unexpanded'],
  ])('uses the suspicious input `%s: %s` as written, with one warning', (name, value, rule) => {
    expectAccepted(parseInputs({ [name]: value }), `"${value}"`, rule);
  });

  test.each(['$PASSWORD', '<a1b2>', 'secrets.key', '"a1b2"'])(
    'uses the suspicious header value %s as written, and warns without quoting it',
    (value) => {
      const result = parseInputs({ 'prometheus-headers': `X-Api-Key: ${value}` });

      expectAccepted(result, JSON.stringify(['X-Api-Key', value]), 'headers-suspect');
      expect(JSON.stringify(result.warnings)).not.toContain(value);
    },
  );

  test('accepts a `match` on a header that clients send anyway, with one warning', () => {
    expectAccepted(parseInputs({ match: 'header accept=v2' }), '"name":"accept"', 'header-sent-by-clients');
  });

  test.each(['site.html', 'site-$A'])('accepts the suspicious folder name in `page: %s`, with one note', (page) => {
    expectAccepted(
      parseInputs({ command: 'status', page, 'cluster-name': 'eu' }),
      `"folder":"${page}"`,
      'page-folder-suspect',
    );
  });

  test.each(['ghcr.io/acme/checkout:RELEASE_CANDIDATE', 'ghcr.io/acme/placeholder:1.2'])(
    'accepts the placeholder-like image %s in a manifest, with one warning',
    (image) => {
      expectAccepted(parseManifestInput(buildManifest(image)), image, 'image-name-suspect');
    },
  );
});

describe('valid input that raises no warning', () => {
  test.each(['ghcr.io/acme/todo:1.2', 'ghcr.io/acme/todo-api:1.2', 'ghcr.io/tbd/web:1'])(
    'accepts the image %s in a manifest without a warning',
    (image) => {
      expectAccepted(parseManifestInput(buildManifest(image)), image);
    },
  );

  test('accepts a manifest annotation with a null value without a warning', () => {
    expectAccepted(parseManifestInput(buildManifest('web:1', '{ note: null }')), '"note":null');
  });

  test('accepts a manifest path that contains `$` without a warning', () => {
    expectAccepted(parseManifestInput(buildManifest('web:1'), 'k8s/$Web.yaml'), 'k8s/$Web.yaml');
  });
});

test('warns of two images with the same name and different versions, and keeps both', () => {
  const image = 'ghcr.io/acme/web:2\nghcr.io/other/web:7';

  expectAccepted(parseInputs({ image }), '"ghcr.io/other/web:7"', 'image-same-name');
});

describe('input with only one possible meaning', () => {
  test.each([
    ['image', 'ghcr.io/Acme/web:2', '"ghcr.io/acme/web:2"'],
    ['image', 'ghcr.io/acme/web:2\ndocker.io/acme/web:2', '"ghcr.io/acme/web:2"'],
    ['prometheus-headers', '-H "X-Scope-OrgID: shop"', '["X-Scope-OrgID","shop"]'],
  ])('normalises the unambiguous input `%s: %s` without a warning', (name, value, usedValue) => {
    expectAccepted(parseInputs({ [name]: value }), usedValue);
  });
});

describe('`allow` with a rule id', () => {
  const suspectInputs = { interval: '2s', image: 'ghcr.io/acme/checkout:null' };

  test('`allow` hides the warnings of the listed rule, and no others', () => {
    expectAccepted(parseInputs({ ...suspectInputs, allow: 'Interval-Short, drift' }), '"drift"', 'image-name-suspect');
  });

  test('`allow` does not downgrade a config error', () => {
    expect(parseInputs({ hold: 'long', allow: 'invalid-duration' })).toMatchObject({
      issues: [{ rule: 'invalid-duration' }],
    });
  });
});
