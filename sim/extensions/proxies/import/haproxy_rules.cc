// The keywords of HAProxy, by sections 3 to 5 of its configuration manual. A parameter of a server
// or of a listener follows the word `server` or `bind`.
#include "sim/extensions/proxies/import/rules.h"

namespace ballast::importing {
namespace {

using enum Fate;

constexpr Rule rules_of_haproxy[] = {
    {taken,
     "mode balance hash-type hash-balance-factor retries retry-on timeout:connect "
     "timeout:server timeout:tunnel timeout:queue timeout:check contimeout srvtimeout "
     "option:redispatch option:allbackups option:*chk option:*-check "
     "http-request:disable-l7-retry http-reuse option:http-keep-alive option:http-server-close "
     "option:httpclose default-server server server-template http-check:expect",
     "a setting of another backend, or one that is overridden"},
    {taken, "maxconn", "another limit holds"},
    {taken, "timeout:client clitimeout", "it ends no request that a server works on"},
    {harmless,
     "daemon master-worker mworker-max-reloads user group uid gid chroot pidfile nbthread "
     "thread-groups cpu-map noreuseport ulimit-n hard-stop-after insecure-fork-wanted "
     "external-check set-dumpable strict-limits no-strict-limits zero-warning quiet debug "
     "localpeer tune.bufsize tune.maxrewrite tune.http.* tune.h2.* .diag .notice .warning",
     "sets up the process"},
    {harmless,
     "log no:log log-* error-log-format unique-id-* capture declare stats node description id guid "
     "email-alert option:httplog option:httpslog option:tcplog option:dontlog* option:log* "
     "option:contstats option:socket-stats http-request:capture http-response:capture "
     "http-request:set-log-level",
     "concerns logs and statistics"},
    {harmless,
     "ssl-* tune.ssl.* ca-base crt-base server:ssl server:no-ssl server:check-ssl "
     "server:verify server:verifyhost server:ca-file server:crt server:sni server:check-sni "
     "server:cipher* server:ssl-*-ver server:no-sslv3 server:no-tls* server:force-tls*",
     "concerns TLS, whose time counts as service time"},
    {harmless,
     "errorfile* errorloc* http-error compression option:forwardfor option:forwarded "
     "option:originalto option:accept-invalid-http-* option:http-buffer-request "
     "option:http-pretend-keepalive option:http-ignore-probes http-send-name-header "
     "http-*:set-header http-*:add-header http-*:del-header http-*:replace-header "
     "http-*:replace-value "
     "http-*:set-var* "
     "reqadd rspadd reqidel rspidel server:send-proxy* server:check-send-proxy",
     "changes the content of messages, but not their way"},
    {harmless,
     "bind acl use_backend default_backend redirect http-request:redirect monitor-uri monitor "
     "http-request:use-service",
     "selects the backend; the workload is what reaches this one"},
    {harmless,
     "bind:ssl bind:crt* bind:ca-file bind:crl-file bind:verify bind:cipher* bind:curves "
     "bind:ecdhe bind:alpn bind:npn bind:proto bind:ssl-*-ver bind:no-sslv3 bind:no-tls* "
     "bind:force-tls* bind:strict-sni bind:prefer-client-ciphers bind:allow-0rtt "
     "bind:accept-proxy bind:v4v6 bind:v6only bind:transparent bind:defer-accept bind:tfo "
     "bind:name bind:id bind:interface bind:mode bind:user bind:group bind:uid bind:gid",
     "says how clients connect"},
    {harmless,
     "timeout:http-request timeout:http-keep-alive timeout:client-fin timeout:server-fin "
     "timeout:tarpit option:abortonclose",
     "concerns clients that are slow, idle or gone, and the model's are not"},
    {harmless,
     "option:tcpka option:srvtcpka option:clitcpka option:tcp-smart-* option:splice-* "
     "option:nolinger source server:source",
     "tunes sockets, but no timeout of a request"},
    {harmless,
     "http-check:send http-check:connect http-check:comment http-check:send-state tcp-check",
     "says what a check sends"},
    {ignored, "server:addr", "in the model, a check goes to its server"},
    {harmless, "spread-checks max-spread-checks", "moves the phase of checks, as each seed does"},
    {harmless, "server:resolvers server:resolve-* server:init-addr",
     "finds addresses, which do not change in a run"},
    {harmless, "server:cookie fullconn", "has an effect only with cookie or minconn"},
    {harmless, "tcp-request:inspect-delay",
     "waits only while a rule lacks data, and requests arrive whole"},
    {harmless,
     "http-request:set-path* http-request:replace-path* http-request:set-uri "
     "http-request:replace-uri http-request:set-query",
     "changes the path, but not the way", /*changes_path=*/true},
    {harmless,
     "no:option:* rate-limit:sessions:0 maxconnrate:0 maxsessrate:0 server:minconn:0 nbproc:1 "
     "server:pool-max-conn:-1",
     "is the default"},
    {ignored,
     "cookie dynamic-cookie-key stick appsession use-server force-persist ignore-persist "
     "option:persist option:prefer-last-server",
     "the model's policy picks the server for every request"},
    {harmless, "stick-table", "stores only what stick or a rule tracks"},
    {harmless, "backlog", "it fills only beyond a frontend's maxconn"},
    {ignored, "rate-limit maxconnrate maxsessrate bind:maxconn bind:backlog server:minconn",
     "the model lacks this limit"},
    {ignored, "http-request:* http-response:* tcp-request:* tcp-response:*",
     "the model evaluates no rules"},
    {ignored, "server:track server:agent-* server:on-marked-up http-check:disable-on-404",
     "in the model, only its own checks mark a server"},
    {ignored, "server:id server:hash-key", "the model places servers on a ring by their order"},
    {ignored, "nbproc", "the model has one process"},
};

}  // namespace

std::span<const Rule> haproxy_rules() { return rules_of_haproxy; }

}  // namespace ballast::importing
