import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { findImageKeys, listLikelyImageKeys } from '../../../../../src/front-ends/cli/init/helm-image-keys.ts';
import {
  flattenHelmValues,
  mayHoldSecret,
  nestHelmValues,
  selectValuesFiles,
} from '../../../../../src/front-ends/cli/init/helm-values.ts';
import { buildDeploymentManifest } from '../../../../sandbox/manifests.ts';

test('values files are ordered so that an override comes last, and files that differ are left out', () => {
  const files = {
    live: { replicas: 5 },
    staging: { replicas: 2, host: 'staging' },
    common: { replicas: 1, host: 'shop', log: { level: 'info' } },
    extra: { host: 'shop', debug: true },
  };
  const candidates = Object.entries(files).map(([path, values]) => ({ path, values: flattenHelmValues(values) }));

  const selected = selectValuesFiles(flattenHelmValues({ ...files.common, ...files.live }), candidates);

  expect(selected.map(({ path }) => path)).toEqual(['common', 'live']);
});

test('dotted keys, lists and nulls survive being flattened', () => {
  const values = { annotations: { 'a.example/b': 'c' }, hosts: [{ name: 'a' }], probe: null, volume: { emptyDir: {} } };

  expect(nestHelmValues(flattenHelmValues(values))).toEqual(values);
});

test.each<[string, unknown, boolean]>([
  ['db.password', 1234, true],
  ['env', [{ name: 'API_TOKEN', value: 'plain' }], true],
  ['env.API_TOKEN.value', 'plain', true],
  ['args', ['--password', 'plain'], true],
  ['db.url', 'postgres://app:plain@db/app', true],
  ['alerts.url', 'https://hooks.example/T01/aB3dE9fG2hJ7kL4m', true],
  ['env.CACHE_PASSWORD', 'plain', true],
  ['env.DBPASS', 'plain', true],
  ['env.DB_PW', 'plain', true],
  ['secrets.sendgrid', 'plain', true],
  ['credentials.db', 'plain', true],
  ['basicAuth.users', ['ada:plain'], true],
  ['database', 'root:plain@tcp(db:3306)/shop', true],
  ['credentials.secretName', 'db', false],
  ['proxy.image', `envoy:1@sha256:${'0'.repeat(64)}`, false],
  ['license', 'open sesame', true],
  ['env', [{ name: 'MODE', value: 'fast' }], false],
  ['ingress.tls', [{ secretName: 'web-tls', hosts: ['shop.example'] }], false],
  ['tolerations', [{ key: 'pool', value: 'web' }], false],
  ['replicas', 2, false],
])('the value %s = %j may hold a secret: %s', (key, value, expected) => {
  expect(mayHoldSecret(key, value, ['v2: open sesame'])).toBe(expected);
});

describe('the values that set the image', () => {
  const IMAGE = 'registry.example/web:1';
  const buildWeb = (image: string) => buildDeploymentManifest('web', '1', { container: { image } }) as KubeObject;
  const findKeys = (values: Record<string, unknown>, key: string, toImage: (value: string) => string) => {
    const render = async (assignments: readonly string[]) => {
      const value = assignments.find((pair) => pair.startsWith(`${key}=`))?.slice(key.length + 1);
      return [buildWeb(value ? toImage(value) : IMAGE)];
    };
    const candidates = listLikelyImageKeys(flattenHelmValues(values), ['sub'], IMAGE);
    return findImageKeys(render, [buildWeb(IMAGE)], candidates, IMAGE);
  };

  test.each(['web.imageTag', 'sub.image.tag'])('%s is found although no value has the tag', async (key) => {
    const { keys } = await findKeys({ web: { imageTag: '' } }, key, (tag) => `registry.example/web:${tag}`);

    expect(keys).toEqual([{ key, tagPrefix: '' }]);
  });

  test('a value with the whole reference keeps its repository', async () => {
    expect((await findKeys({ image: IMAGE }, 'image', String)).keys).toEqual([
      { key: 'image', tagPrefix: 'registry.example/web:' },
    ]);
  });

  test('a tag that a digest overrides is not accepted', async () => {
    expect((await findKeys({}, 'image.tag', (tag) => `registry.example/web:${tag}@sha256:0`)).keys).toEqual([]);
  });
});
