/** The console: a page for people who run a journal. It only reads. */
import { render, type JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import 'uplot/dist/uPlot.min.css';
import { listenForLogin } from './api.ts';
import { finishLogin, forgetToken, keepToken, startLogin, userName } from './login.ts';
import { MemberState } from './member-state.tsx';
import { WithNames } from './names.tsx';
import { linkTo, useRoute, type Route } from './route.ts';
import './style.css';
import './fleet/fleet.css';
import { Timeline } from './views/timeline.tsx';
import { Audit } from './views/audit.tsx';
import { Boots } from './views/boots.tsx';
import { Cluster } from './views/cluster.tsx';
import { Config } from './views/config.tsx';
import { Group } from './views/group.tsx';
import { Log } from './views/log.tsx';
import { Nodes } from './views/nodes.tsx';
import { RunbookPage } from './views/runbook.tsx';
import { Updates } from './views/updates.tsx';
import { VClusters } from './views/vclusters.tsx';
import { showUnseenCharacters } from './visible.ts';

interface View {
  /** Undefined for views that other views link to. */
  readonly label?: string;
  readonly Page: (properties: Pick<Route, 'parameters'>) => JSX.Element;
}

const VIEWS: Readonly<Record<string, View>> = {
  cluster: { label: 'Cluster', Page: Cluster },
  log: { label: 'Log', Page: Log },
  vclusters: { label: 'Virtual clusters', Page: VClusters },
  nodes: { label: 'Nodes', Page: Nodes },
  updates: { label: 'Updates', Page: Updates },
  boots: { label: 'Boots', Page: Boots },
  timeline: { label: 'Timeline', Page: Timeline },
  audit: { label: 'Audit', Page: Audit },
  config: { Page: Config },
  group: { Page: Group },
  runbook: { Page: RunbookPage },
};

function App({ problem }: { readonly problem: string | undefined }): JSX.Element {
  const { view, parameters } = useRoute();
  const [needsLogin, setNeedsLogin] = useState(problem !== undefined);
  const main = useRef<HTMLElement>(null);
  listenForLogin(() => {
    setNeedsLogin(true);
  });
  useEffect(() => {
    const title = main.current?.querySelector('h1')?.textContent ?? '';
    document.title = `${title} · pact-journal`;
    scrollTo(0, 0);
  }, [view, needsLogin]);
  const { Page } = (Object.hasOwn(VIEWS, view) ? VIEWS[view] : undefined) ?? { Page: Cluster };
  const user = userName();
  return (
    <>
      <a
        class="skip"
        href="#main"
        onClick={(event) => {
          event.preventDefault();
          main.current?.focus();
        }}
      >
        Skip to the content
      </a>
      <header>
        <a class="name" href={linkTo('cluster')}>
          pact-journal
        </a>
        <nav aria-label="Views">
          {Object.entries(VIEWS).map(
            ([name, { label }]) =>
              label !== undefined && (
                <a key={name} href={linkTo(name)} aria-current={name === view ? 'page' : undefined}>
                  {label}
                </a>
              ),
          )}
        </nav>
        {user !== undefined && (
          <span class="user">
            {user}{' '}
            <button
              type="button"
              onClick={() => {
                forgetToken();
                setNeedsLogin(true);
              }}
            >
              Log out
            </button>
          </span>
        )}
      </header>
      <main ref={main} id="main" tabIndex={-1}>
        {needsLogin ? (
          <Login
            problem={problem}
            done={() => {
              setNeedsLogin(false);
            }}
          />
        ) : view === 'runbook' ? (
          // Runbooks need no data, and so no login.
          <Page parameters={parameters} />
        ) : (
          <MemberState>
            <WithNames>
              <Page parameters={parameters} />
            </WithNames>
          </MemberState>
        )}
      </main>
    </>
  );
}

function Login({
  problem,
  done,
}: {
  readonly problem: string | undefined;
  readonly done: () => void;
}): JSX.Element {
  const [failure, setFailure] = useState(problem);
  return (
    <section class="login">
      <h1>Log in</h1>
      <p>This journal requires authentication. The console shows what your roles allow you to read.</p>
      {failure !== undefined && (
        <p class="problem" role="alert">
          {failure}
        </p>
      )}
      <button
        type="button"
        class="primary"
        onClick={() => {
          startLogin().catch((error: unknown) => {
            setFailure(error instanceof Error ? error.message : String(error));
          });
        }}
      >
        Log in with the OpenID provider
      </button>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          const token = new FormData(event.currentTarget).get('token');
          if (typeof token === 'string') keepToken(token);
          done();
        }}
      >
        <label>
          <span>Or use a token</span>
          <input type="password" name="token" autocomplete="off" required />
        </label>
        <button type="submit">Use it</button>
      </form>
    </section>
  );
}

const place = document.getElementById('app');
if (place !== null) {
  const problem = await finishLogin().then(
    () => undefined,
    (error: unknown) => (error instanceof Error ? error.message : String(error)),
  );
  showUnseenCharacters();
  place.replaceChildren();
  render(<App problem={problem} />, place);
}
