import type { Answer, RouteRequest } from './state.ts';

/** A page of a list, with the `Link` header that leads through it. */
export const paged = (request: RouteRequest, items: readonly object[]): Answer => {
  const size = Math.min(100, Number(request.url.searchParams.get('per_page') ?? '30') || 30);
  const page = Math.max(1, Number(request.url.searchParams.get('page') ?? '1') || 1);
  const last = Math.max(1, Math.ceil(items.length / size));
  const at = (number: number, relation: string): string => {
    const url = new URL(request.url);
    url.searchParams.set('page', String(number));
    return `<${url}>; rel="${relation}"`;
  };
  const links = page < last ? [at(page + 1, 'next'), at(last, 'last')] : [];
  const back = page > 1 ? [at(page - 1, 'prev'), at(1, 'first')] : [];
  const link = [...links, ...back].join(', ');
  return { code: 200, body: items.slice((page - 1) * size, page * size), ...(link !== '' && { headers: { link } }) };
};
