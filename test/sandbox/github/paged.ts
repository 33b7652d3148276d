import type { GitHubResponse, RouteRequest } from './state.ts';

/** Returns one page of a list, with the `Link` header for pagination. */
export const buildPagedResponse = (request: RouteRequest, items: readonly object[]): GitHubResponse => {
  const size = Math.min(100, Number(request.url.searchParams.get('per_page') ?? '30') || 30);
  const page = Math.max(1, Number(request.url.searchParams.get('page') ?? '1') || 1);
  const lastPage = Math.max(1, Math.ceil(items.length / size));
  const formatLink = (number: number, relation: string): string => {
    const url = new URL(request.url);
    url.searchParams.set('page', String(number));
    return `<${url}>; rel="${relation}"`;
  };
  const links = page < lastPage ? [formatLink(page + 1, 'next'), formatLink(lastPage, 'last')] : [];
  const backLinks = page > 1 ? [formatLink(page - 1, 'prev'), formatLink(1, 'first')] : [];
  const link = [...links, ...backLinks].join(', ');
  return { code: 200, body: items.slice((page - 1) * size, page * size), ...(link !== '' && { headers: { link } }) };
};
