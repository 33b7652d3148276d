import { describe, expect, test } from 'vitest';
import { kumaRouter } from '../../../../src/adapters/routers/kuma.ts';
import { getSnapshotObject } from '../../../conformance/world.ts';
import { kumaMeshHttpRouteCrd } from '../../../e2e/schemas/kuma.ts';
import { createCrdValidator } from './controller-validation.ts';
import {
  buildBackendByLabels,
  buildBackendByName,
  buildBackendByTag,
  buildKumaDestination,
  buildKumaRoute,
  buildKumaRouteRef,
  buildKumaRule,
} from './kuma-routes.ts';
import {
  COOKIE_ROUTING,
  getPreviewErrors,
  HEADER_ROUTING,
  openPreviewInSnapshot,
  PREVIEW_COOKIE_PATTERN,
} from './preview-helpers.ts';

const ref = buildKumaRouteRef();
const buildPathMatch = (value: string) => ({ path: { type: 'PathPrefix', value } });
const previewHeader = { type: 'Exact', name: 'x-canary', value: 'always' };

describe("the preview's MeshHTTPRoute", () => {
  test('copies only the rules that route to stable, and adds the preview header to them', () => {
    const labels = { 'kuma.io/mesh': 'default', 'kuma.io/display-name': 'checkout', team: 'shop' };
    const rest = buildKumaRule([
      buildBackendByLabels('checkout', { weight: 7 }),
      buildBackendByName('legacy', { weight: 1 }),
    ]);
    const to = [
      buildKumaDestination([buildKumaRule([buildBackendByName('search')])], 'search'),
      buildKumaDestination([
        buildKumaRule([buildBackendByName('checkout')], '/pay'),
        buildKumaRule([buildBackendByName('search')], '/search'),
        rest,
      ]),
      buildKumaDestination([buildKumaRule([buildBackendByTag('checkout')])], 'shop'),
    ];

    const snapshot = openPreviewInSnapshot({
      router: kumaRouter,
      ref,
      object: buildKumaRoute(to, ref, { labels }),
      cohort: HEADER_ROUTING,
    });

    const previewRoute = getSnapshotObject(snapshot, { ...ref, name: 'preview-checkout' });
    const { weight: _weight, ...preview } = buildBackendByLabels('preview-checkout');
    expect(previewRoute['spec']).toEqual({
      targetRef: { kind: 'Mesh' },
      to: [
        buildKumaDestination([
          {
            ...buildKumaRule([buildBackendByName('preview-checkout')]),
            matches: [{ ...buildPathMatch('/pay'), headers: [previewHeader] }],
          },
          { ...buildKumaRule([preview]), matches: [{ ...buildPathMatch('/'), headers: [previewHeader] }] },
        ]),
        buildKumaDestination(
          [
            {
              ...buildKumaRule([buildBackendByTag('preview-checkout')]),
              matches: [{ ...buildPathMatch('/'), headers: [previewHeader] }],
            },
          ],
          'shop',
        ),
      ],
    });
    expect(previewRoute.metadata.labels).toMatchObject({ 'kuma.io/mesh': 'default', team: 'shop' });
    expect(previewRoute.metadata.labels).not.toHaveProperty(['kuma.io/display-name']);
    expect(createCrdValidator(kumaMeshHttpRouteCrd)(previewRoute)).toEqual([]);
  });

  test('matches the preview cookie with a RegularExpression header', () => {
    const object = buildKumaRoute([buildKumaDestination([buildKumaRule([buildBackendByName('checkout')])])]);

    const snapshot = openPreviewInSnapshot({ router: kumaRouter, ref, object, cohort: COOKIE_ROUTING });

    const cookie = { type: 'RegularExpression', name: 'cookie', value: PREVIEW_COOKIE_PATTERN };
    expect(getSnapshotObject(snapshot, { ...ref, name: 'preview-checkout' })['spec']).toMatchObject({
      to: [{ rules: [{ matches: [{ headers: [cookie] }] }] }],
    });
  });

  test.each([
    ['one header', { headers: [{ name: 'x-team', value: 'pay' }] }, true],
    ['two headers', { headers: [previewHeader, { name: 'x-team', value: 'pay' }] }, false],
    ['a longer path', { ...buildPathMatch('/pay'), headers: [previewHeader] }, false],
    ['a method', { method: 'PUT', headers: [previewHeader] }, false],
  ])(
    "rejects a preview only if it would take requests from another Service's rule: a rule with %s",
    (_name, match, isRefused) => {
      const other = { ...buildKumaRule([buildBackendByName('pay')]), matches: [{ ...buildPathMatch('/'), ...match }] };
      const object = buildKumaRoute([buildKumaDestination([other, buildKumaRule([buildBackendByName('checkout')])])]);

      const errors = getPreviewErrors({ router: kumaRouter, ref, object, cohort: HEADER_ROUTING });

      if (isRefused) expect(errors).toMatch(/preview-route-unsupported/);
      else expect(errors).toBe('');
    },
  );
});
