import { describe, expect, test } from 'vitest';
import { files, importsOf, textOf } from '../../scripts/sources.ts';
import { readRouteChoice } from '../../src/config/release/routes.ts';
import { createInputTree } from '../../src/config/text/tree.ts';
import { getApiGroup } from '../../src/kube/objects/objects.ts';
import { routeKinds, routers } from '../../src/routers/index.ts';
import { MISTAKEN_ROUTE_KINDS, UNSUPPORTED_ROUTERS } from '../../src/routers/unsupported.ts';
import { asRecord } from '../../src/util/shape.ts';
import { collectionOf, kindName } from '../e2e/harness/kinds.ts';
import { OWN_DEFINITIONS } from '../e2e/schemas/index.ts';
import { CASES } from '../e2e/suites/routers/cases/index.ts';
import { ALL_ROWS, ROWS } from '../e2e/suites/routers/rows.ts';

const words = routeKinds.flatMap(({ kind }) => kind.aliases);
const catalogue = {
  routeKinds: routeKinds.map(({ router, kind }) => ({ ...kind, router, group: getApiGroup(kind) })),
  wordsInstead: [
    ...UNSUPPORTED_ROUTERS.map(({ words: refused, why }) => ({ words: refused, advice: why })),
    ...MISTAKEN_ROUTE_KINDS,
  ],
  presets: [],
};

/** What `route: TEXT` is read as, or what is said of it. */
const read = (text: string) => {
  const messages: string[] = [];
  const choice = readRouteChoice(createInputTree('route', text), catalogue, (_, message) => messages.push(message));
  return choice ?? messages.join('; ');
};

describe('the words of a route', () => {
  test('each lead to one router', () => {
    expect(words.filter((word, index) => words.indexOf(word) !== index)).toEqual([]);
  });

  test('are lower case, and as a name can be typed', () => {
    expect(words.filter((word) => !/^[a-z][a-z0-9-]*$/.test(word))).toEqual([]);
  });

  test('are none that is refused', () => {
    const refused = UNSUPPORTED_ROUTERS.flatMap((route) => route.words);

    expect(words.filter((word) => refused.includes(word))).toEqual([]);
  });

  test('are none that kubectl has for a kind on which several routers work', () => {
    expect(words.filter((word) => ['ingress', 'ingresses', 'ing'].includes(word))).toEqual([]);
    // Whose it is shows in the cluster.
    expect(read('ingress/checkout')).toEqual({ kind: 'objects', routes: [{ kind: 'ingress', name: 'checkout' }] });
  });

  test.each(routeKinds.map(({ kind }) => kind))('of $kind of $apiVersion are read as the first of them', (kind) => {
    for (const word of kind.aliases)
      expect(read(`${word}/checkout`)).toEqual({
        kind: 'objects',
        routes: [{ kind: kind.aliases[0], name: 'checkout' }],
      });
  });
});

const HEADINGS = ['Setup', 'Header routing', 'Limitations'];

describe('every router', () => {
  test.each(routers.map(({ name }) => name))('has a page with its tables: %s', (name) => {
    expect(textOf(`docs/routers/${name}.md`)).toContain(`<!-- generated:router-${name} -->`);
  });

  test.each(routers.map(({ name }) => name))('has the headings of all, in their order: %s', (name) => {
    const headings = [...textOf(`docs/routers/${name}.md`).matchAll(/^## (.+)$/gm)].map(([, text = '']) => text);

    expect(headings).toEqual(HEADINGS.filter((one) => headings.includes(one)));
    expect(headings).toContain('Limitations');
    expect(headings.includes('Header routing')).toBe(
      routers.find((router) => router.name === name)?.preview !== undefined,
    );
  });

  test.each(routers)('opens its page with an example of its own route: $name', ({ name, kinds }) => {
    const [, example = ''] = /^# .+\n\n```yaml\n([^`]+)```/.exec(textOf(`docs/routers/${name}.md`)) ?? [];
    const routes = kinds.length === 0 ? [`route: ${name}`] : kinds.map(({ aliases }) => ` ${aliases[0]}/`);

    expect(routes.filter((route) => example.includes(route))).not.toEqual([]);
  });

  test.each(routers)('says in its first 20 lines what the e2e suite tests it on: $name', ({ name }) => {
    const top = textOf(`docs/routers/${name}.md`).split('\n').slice(0, 20);
    const line = top.find((one) => one.startsWith('**Tested on:**')) ?? '';
    const rows = ALL_ROWS.filter(({ router }) => router === name);
    const planes = rows.flatMap(({ plane }) => plane ?? []);
    const schemas = rows.filter(({ plane }) => plane === null).map(({ schema }) => schema);

    expect([...planes, ...rows.flatMap(({ proxy }) => proxy ?? [])].filter((one) => !line.includes(one))).toEqual([]);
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
  });

  test('is tried with each of its kinds', () => {
    const untried = routeKinds.filter(
      ({ router, kind }) => !ROWS.some((row) => row.router === router && row.kind === kind.kind),
    );

    expect(untried.map(({ router, kind }) => `${router}: ${kind.kind}`)).toEqual([]);
    expect(routers.filter(({ name }) => !ALL_ROWS.some((row) => row.router === name)).map(({ name }) => name)).toEqual(
      [],
    );
  });

  test('that is tried is there, with that kind', () => {
    const gone = ROWS.filter(
      (row) =>
        row.router !== 'replicas' &&
        !routeKinds.some(({ router, kind }) => router === row.router && kind.kind === row.kind),
    );

    expect(gone.map(({ name }) => name)).toEqual([]);
  });

  test.each(routers.map(({ name }) => name))('passes the conformance suite in a file of its own: %s', (name) => {
    const held = files('test/unit/routers/*.conformance.test.ts').flatMap((file) => importsOf(textOf(file)));

    expect(held.filter((one) => one.startsWith('../../../src/routers/')).map((one) => one.split('/').at(-1))).toContain(
      `${name}.ts`,
    );
  });

  test.each(routers.map(({ name }) => name))('says what a second backend does to settings of stable: %s', (name) => {
    const suites = files('test/unit/routers/*.conformance.test.ts').map(textOf);

    expect(suites.filter((text) => text.includes(`/${name}.ts'`) && text.includes('oneBackend'))).not.toEqual([]);
  });

  test.each(routers.map(({ name }) => name))('is named in the README: %s', (name) => {
    const [section = ''] = /^## Routers$[\s\S]*?^## /m.exec(textOf('README.md')) ?? [];
    const lettersOf = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]/g, '');

    expect(lettersOf(section)).toContain(lettersOf(name));
  });

  test('is counted in the comparison, and so are those that no data plane tried', () => {
    const untried = routers.filter(({ name }) => ALL_ROWS.every((row) => row.router !== name || row.plane === null));

    const [row = ''] = /^\| Routers \|.*$/m.exec(textOf('docs/concepts/comparison.md')) ?? [];

    expect(row).toContain(`| ${routers.length}, [${untried.length} of them checked`);
  });

  test('says what it writes, and has the rights to do that', () => {
    expect(routers.filter(({ writes }) => writes.length === 0).map(({ name }) => name)).toEqual([]);
    for (const { kinds, permissions } of routers)
      for (const kind of kinds) {
        const own = permissions.filter((one) => one.resource === kind.plural && one.group === getApiGroup(kind));
        expect(own.flatMap(({ verbs }) => verbs)).toEqual(expect.arrayContaining(['get', 'list', 'patch']));
      }
  });
});

describe('what the end-to-end suite tries', () => {
  test('is a case for each row of test/e2e/suites/routers/rows.ts, with users where it names a data plane', () => {
    const planned = ROWS.map(({ name, plane }) => [name, plane !== null]);
    const written = CASES.map(({ name, plane }) => [name, plane !== undefined]);

    expect(written.sort()).toEqual(planned.sort());
  });

  test.each(CASES)('is of kinds that test/e2e/harness/kinds.ts knows: $name', ({ objects, watched }) => {
    const kinds = [...objects('shop').map(kindName), ...watched];

    expect(() => kinds.map((kind) => collectionOf(kind, 'shop'))).not.toThrow();
  });

  test('has an official definition in test/e2e/suites/routers/definitions.ts where the stack brings none', () => {
    const [, folders = ''] = /^const FOLDERS = \[(.*)\]/m.exec(textOf('test/e2e/suites/routers/definitions.ts')) ?? [];
    const brought = ['gateway-api', 'traefik'];
    const official = ROWS.filter(({ schema, router }) => schema.startsWith('official') && !brought.includes(router));

    expect(official.filter(({ router }) => !folders.includes(`'${router}'`)).map(({ name }) => name)).toEqual([]);
  });

  test('has a definition in test/e2e/schemas/index.ts where it is checked against one of our own', () => {
    const defined = OWN_DEFINITIONS.map((one) => asRecord(asRecord(asRecord(one)['spec'])['names'])['kind']);
    const missing = ROWS.filter(({ schema, kind }) => schema === 'own schema' && !defined.includes(kind));

    expect(missing.map(({ name }) => name)).toEqual([]);
  });
});
