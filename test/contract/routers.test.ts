import { describe, expect, test } from 'vitest';
import { findRouterDocs } from '../../scripts/doc-sections.ts';
import { listImportSpecifiers, listRepositoryFiles, readRepositoryFile } from '../../scripts/sources.ts';
import { routeKinds, routers } from '../../src/adapters/routers/index.ts';
import { MISTAKEN_ROUTE_KINDS, UNSUPPORTED_ROUTERS } from '../../src/adapters/routers/unsupported.ts';
import { getApiGroup } from '../../src/base/kube/objects.ts';
import { asRecord } from '../../src/base/util/shape.ts';
import { readRouteInputEntries } from '../../src/config/release/routes.ts';
import { createInputTree } from '../../src/config/text/tree.ts';
import { getCollectionPath, getQualifiedKindName } from '../e2e/harness/kinds.ts';
import { UNOFFICIAL_CRDS } from '../e2e/schemas/index.ts';
import { ALL_ROUTER_CASES } from '../e2e/suites/routers/cases/index.ts';
import { ALL_ROUTER_ROWS, STACK_ROUTER_ROWS } from '../e2e/suites/routers/rows.ts';

const routeAliases = routeKinds.flatMap(({ kind }) => kind.aliases);
const catalogue = {
  routeKinds: routeKinds.map(({ router, kind }) => ({ ...kind, routerName: router, group: getApiGroup(kind) })),
  unsupportedRoutes: [
    ...UNSUPPORTED_ROUTERS.map(({ aliases, reason }) => ({ aliases, advice: reason })),
    ...MISTAKEN_ROUTE_KINDS,
  ],
  presetNames: [],
};

/** Parses `route: TEXT`. Returns the route choice, or the error messages if it is invalid. */
const parseRouteInput = (text: string) => {
  const messages: string[] = [];
  const choice = readRouteInputEntries(createInputTree('route', text), catalogue, (_, message) =>
    messages.push(message),
  );
  return choice ?? messages.join('; ');
};

describe('kind aliases in the `route` input', () => {
  test('each route alias belongs to only one router', () => {
    expect(routeAliases.filter((word, index) => routeAliases.indexOf(word) !== index)).toEqual([]);
  });

  test('route aliases contain only lower-case letters, digits and hyphens', () => {
    expect(routeAliases.filter((word) => !/^[a-z][a-z0-9-]*$/.test(word))).toEqual([]);
  });

  test('no route alias is also the alias of an unsupported router', () => {
    const unsupportedAliases = UNSUPPORTED_ROUTERS.flatMap((route) => route.aliases);

    expect(routeAliases.filter((word) => unsupportedAliases.includes(word))).toEqual([]);
  });

  test('no router claims the `ingress` aliases, because several routers use that kind', () => {
    expect(routeAliases.filter((word) => ['ingress', 'ingresses', 'ing'].includes(word))).toEqual([]);
    // The Ingress's router is detected in the cluster.
    expect(parseRouteInput('ingress/checkout')).toEqual({
      kind: 'objects',
      routes: [{ kind: 'ingress', name: 'checkout' }],
    });
  });

  test.each(routeKinds.map(({ kind }) => kind))(
    'every alias of $kind in $apiVersion resolves to its first alias',
    (kind) => {
      for (const word of kind.aliases)
        expect(parseRouteInput(`${word}/checkout`)).toEqual({
          kind: 'objects',
          routes: [{ kind: kind.aliases[0], name: 'checkout' }],
        });
    },
  );
});

const ROUTER_PAGE_HEADINGS = ['Setup', 'Header routing', 'Limitations'];

describe('every router', () => {
  test.each(routers.map(({ name }) => name))('the %s router has a docs page with its generated table', (name) => {
    expect(findRouterDocs(name).text).toContain(`<!-- generated:router-${name} -->`);
  });

  test.each(routers.map(({ name }) => name))("the %s router's page has the standard headings in order", (name) => {
    const headings = [...findRouterDocs(name).text.matchAll(/^## (.+)$/gm)].map(([, text = '']) => text);

    expect(headings).toEqual(ROUTER_PAGE_HEADINGS.filter((heading) => headings.includes(heading)));
    expect(headings).toContain('Limitations');
    expect(headings.includes('Header routing')).toBe(
      routers.find((router) => router.name === name)?.preview !== undefined,
    );
  });

  test.each(routers)("the $name router's page opens with an example of its own route", ({ name, kinds }) => {
    const [, example = ''] = /^# .+\n\n```yaml\n([^`]+)```/.exec(findRouterDocs(name).text) ?? [];
    const routes = kinds.length === 0 ? [`route: ${name}`] : kinds.map(({ aliases }) => ` ${aliases[0]}/`);

    expect(routes.filter((route) => example.includes(route))).not.toEqual([]);
  });

  test.each(routers)(
    "the $name router's page says in its first 20 lines what the e2e suite tests it on",
    ({ name }) => {
      const top = findRouterDocs(name).text.split('\n').slice(0, 20);
      const line = top.find((candidate) => candidate.startsWith('**Tested on:**')) ?? '';
      const rows = ALL_ROUTER_ROWS.filter(({ router }) => router === name);
      const planes = rows.flatMap(({ plane }) => plane ?? []);
      const schemas = rows.filter(({ plane }) => plane === null).map(({ schema }) => schema);

      expect(
        [...planes, ...rows.flatMap(({ proxy }) => proxy ?? [])].filter((component) => !line.includes(component)),
      ).toEqual([]);
      expect({
        traffic: line.includes('real traffic'),
        neverRun: line.includes('Never run against the real controller'),
        officialCrd: line.includes('official CRD'),
        ownSchema: line.includes('our own schema'),
        builtIn: line.includes('Ingress schema'),
      }).toEqual({
        traffic: planes.length > 0,
        neverRun: planes.length === 0,
        officialCrd: schemas.some((schema) => schema.startsWith('official')),
        ownSchema: schemas.includes('own schema'),
        builtIn: schemas.includes('built in'),
      });
    },
  );

  test('the e2e suite covers every router and every route kind', () => {
    const untested = routeKinds.filter(
      ({ router, kind }) => !STACK_ROUTER_ROWS.some((row) => row.router === router && row.kind === kind.kind),
    );

    expect(untested.map(({ router, kind }) => `${router}: ${kind.kind}`)).toEqual([]);
    expect(
      routers.filter(({ name }) => !ALL_ROUTER_ROWS.some((row) => row.router === name)).map(({ name }) => name),
    ).toEqual([]);
  });

  test("every router and kind in the e2e suite's rows exists", () => {
    const staleRows = STACK_ROUTER_ROWS.filter(
      (row) =>
        row.router !== 'replicas' &&
        !routeKinds.some(({ router, kind }) => router === row.router && kind.kind === row.kind),
    );

    expect(staleRows.map(({ name }) => name)).toEqual([]);
  });

  test.each(routers.map(({ name }) => name))('the %s router has a conformance test file', (name) => {
    const specifiers = listRepositoryFiles('test/unit/adapters/routers/*.conformance.test.ts').flatMap((file) =>
      listImportSpecifiers(readRepositoryFile(file)),
    );

    expect(
      specifiers
        .filter((specifier) => specifier.startsWith('../../../../src/adapters/routers/'))
        .map((specifier) => specifier.split('/').at(-1)),
    ).toContain(`${name}.ts`);
  });

  test.each(routers.map(({ name }) => name))(
    "the %s router's conformance test covers settings that need a single backend",
    (name) => {
      const suites = listRepositoryFiles('test/unit/adapters/routers/*.conformance.test.ts').map(readRepositoryFile);

      expect(suites.filter((text) => text.includes(`/${name}.ts'`) && text.includes('oneBackend'))).not.toEqual([]);
    },
  );

  test.each(routers.map(({ name }) => name))('the README names the %s router', (name) => {
    const [section = ''] = /^## Routers$[\s\S]*?^## /m.exec(readRepositoryFile('README.md')) ?? [];
    const toAlphanumeric = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]/g, '');

    expect(toAlphanumeric(section)).toContain(toAlphanumeric(name));
  });

  test('the comparison page counts all routers, and those not tested on a real data plane', () => {
    const untested = routers.filter(({ name }) =>
      ALL_ROUTER_ROWS.every((row) => row.router !== name || row.plane === null),
    );

    const [row = ''] = /^\| Routers \|.*$/m.exec(readRepositoryFile('docs/concepts/comparison.md')) ?? [];

    expect(row).toContain(`| ${routers.length}, [${untested.length} of them checked`);
  });

  test('every router documents its writes, and requests get, list and patch on its route kinds', () => {
    expect(routers.filter(({ writtenFields }) => writtenFields.length === 0).map(({ name }) => name)).toEqual([]);
    for (const { kinds, permissions } of routers)
      for (const kind of kinds) {
        const kindPermissions = permissions.filter(
          (permission) => permission.resource === kind.plural && permission.group === getApiGroup(kind),
        );
        expect(kindPermissions.flatMap(({ verbs }) => verbs)).toEqual(expect.arrayContaining(['get', 'list', 'patch']));
      }
  });
});

describe("the e2e suite's router cases", () => {
  test('every row of suites/routers/rows.ts has an e2e case, with traffic if it names a data plane', () => {
    const planned = STACK_ROUTER_ROWS.map(({ name, plane }) => [name, plane !== null]);
    const written = ALL_ROUTER_CASES.map(({ name, plane }) => [name, plane !== undefined]);

    expect(written.sort()).toEqual(planned.sort());
  });

  test.each(ALL_ROUTER_CASES)(
    'the e2e case $name uses only kinds that test/e2e/harness/kinds.ts defines',
    ({ objects, watched }) => {
      const kinds = [...objects('shop').map(getQualifiedKindName), ...watched];

      expect(() => kinds.map((kind) => getCollectionPath(kind, 'shop'))).not.toThrow();
    },
  );

  test('suites/routers/definitions.ts installs each official CRD that the stack does not have', () => {
    const [, folders = ''] =
      /^const OFFICIAL_CRD_FOLDERS = \[(.*)\]/m.exec(readRepositoryFile('test/e2e/suites/routers/definitions.ts')) ??
      [];
    const installedByStack = ['gateway-api', 'traefik'];
    const official = STACK_ROUTER_ROWS.filter(
      ({ schema, router }) => schema.startsWith('official') && !installedByStack.includes(router),
    );

    expect(official.filter(({ router }) => !folders.includes(`'${router}'`)).map(({ name }) => name)).toEqual([]);
  });

  test('test/e2e/schemas/index.ts has a CRD for every kind that is tested against an unofficial schema', () => {
    const defined = UNOFFICIAL_CRDS.map((crd) => asRecord(asRecord(asRecord(crd)['spec'])['names'])['kind']);
    const missing = STACK_ROUTER_ROWS.filter(({ schema, kind }) => schema === 'own schema' && !defined.includes(kind));

    expect(missing.map(({ name }) => name)).toEqual([]);
  });
});
