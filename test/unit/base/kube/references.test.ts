import { describe, expect, test } from 'vitest';
import { listRequiredConfigReferences } from '../../../../src/base/kube/references.ts';
import { listPathsDifferingFromManifest } from '../../../../src/base/kube/written-paths.ts';

describe('listRequiredConfigReferences', () => {
  test('lists each ConfigMap and Secret once, from env, volumes, projections and init containers', () => {
    const template = {
      spec: {
        initContainers: [{ name: 'init', envFrom: [{ secretRef: { name: 'keys' } }] }],
        containers: [
          {
            name: 'app',
            env: [
              { name: 'PLAIN', value: 'x' },
              { name: 'LEVEL', valueFrom: { configMapKeyRef: { name: 'config', key: 'level' } } },
              { name: 'MODE', valueFrom: { configMapKeyRef: { name: 'config', key: 'mode' } } },
              { name: 'TOKEN', valueFrom: { secretKeyRef: { name: 'token', key: 'value' } } },
              { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
            ],
            envFrom: [{ configMapRef: { name: 'more' } }, { secretRef: { name: 'keys' } }],
          },
        ],
        volumes: [
          { name: 'files', configMap: { name: 'files', items: [{ key: 'a.conf', path: 'a.conf' }] } },
          { name: 'tls', secret: { secretName: 'tls' } },
          { name: 'all', projected: { sources: [{ configMap: { name: 'one' } }, { secret: { name: 'two' } }, {}] } },
          { name: 'cache', emptyDir: {} },
        ],
      },
    };

    expect(
      listRequiredConfigReferences(template).map(({ kind, name, requiredKeys }) =>
        [kind, name, requiredKeys.join()].join(' '),
      ),
    ).toEqual([
      'Secret keys ',
      'ConfigMap config level,mode',
      'Secret token value',
      'ConfigMap more ',
      'ConfigMap files a.conf',
      'Secret tls ',
      'ConfigMap one ',
      'Secret two ',
    ]);
    expect(listRequiredConfigReferences(template)[1]?.fieldPath).toBe('containers[app].env[LEVEL]');
  });

  test('omits optional ConfigMap and Secret references', () => {
    const env = [{ name: 'LEVEL', valueFrom: { configMapKeyRef: { name: 'config', key: 'level', optional: true } } }];
    const volumes = [{ name: 'tls', secret: { secretName: 'tls', optional: true } }];

    expect(listRequiredConfigReferences({ spec: { containers: [{ name: 'app', env }], volumes } })).toEqual([]);
  });

  test('lists no references for a malformed pod template', () => {
    for (const malformedTemplate of [null, 'x', [], { spec: { containers: 'x', volumes: [null, 7] } }])
      expect(listRequiredConfigReferences(malformedTemplate)).toEqual([]);
  });
});

describe('listPathsDifferingFromManifest', () => {
  test('ignores live fields that the manifest omits or sets to null', () => {
    const live = {
      type: 'RollingUpdate',
      rollingUpdate: { maxSurge: 1, maxUnavailable: 0 },
      ports: [{ port: 80, protocol: 'TCP' }],
    };

    expect(
      listPathsDifferingFromManifest(
        live,
        { rollingUpdate: { maxSurge: 1 }, ports: [{ port: 80 }], other: null },
        'spec',
      ),
    ).toEqual([]);
    expect(listPathsDifferingFromManifest(undefined, {}, 'spec')).toEqual([]);
  });

  test('lists manifest fields that differ from the live object or are missing from it', () => {
    const live = { rollingUpdate: { maxSurge: 1 }, ports: [{ port: 80 }] };

    expect(
      listPathsDifferingFromManifest(
        live,
        { rollingUpdate: { maxSurge: 2 }, ports: [{ port: 80 }, { port: 81 }], paused: true },
        'spec',
      ),
    ).toEqual(['spec.paused', 'spec.ports', 'spec.rollingUpdate.maxSurge']);
  });
});
