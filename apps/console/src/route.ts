/** The address of a view is in the hash: `#/log?vcluster=ml`. So a link contains all filters. */
import { useEffect, useState } from 'preact/hooks';

export interface Route {
  readonly view: string;
  readonly parameters: URLSearchParams;
}

function current(): Route {
  const [, path = '', search = ''] = /^#?\/?([^?]*)\??(.*)$/su.exec(location.hash) ?? [];
  return { view: path === '' ? 'cluster' : path, parameters: new URLSearchParams(search) };
}

export function useRoute(): Route {
  const [route, setRoute] = useState(current);
  useEffect(() => {
    const update = (): void => {
      setRoute(current());
    };
    addEventListener('hashchange', update);
    return () => {
      removeEventListener('hashchange', update);
    };
  }, []);
  return route;
}

export type LinkParameters = Readonly<Record<string, string | number | undefined>>;

/** Encodes parameters, and leaves out empty ones. */
export function searchOf(parameters: LinkParameters): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== '');
  return new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
}

/** Returns the link to a view. */
export function linkTo(view: string, parameters: LinkParameters = {}): string {
  const search = searchOf(parameters);
  return `#/${view}${search === '' ? '' : `?${search}`}`;
}

/** Changes the filters of the present view without a new step in the history of the browser. */
export function setFilters(view: string, parameters: Readonly<Record<string, string | undefined>>): void {
  history.replaceState(null, '', linkTo(view, parameters));
  dispatchEvent(new HashChangeEvent('hashchange'));
}
