# Sourced by build/bench.sh: a download through `expose --https`, and through Caddy in its place.

section_https() {
    local name token ways=({caddy,meshd}-http{1.1,2})
    unpack_servers 'nginx nginx usr/sbin/nginx' 'caddy caddy usr/bin/caddy' >&2
    add_hosts web-{1,2}
    cable web-1 web-2 0
    add_node web-2
    start_node web-2
    await meshd web-2 status
    token=$(meshd web-2 invite --name client 2>/dev/null)
    meshd web-1 join "$token" &>/dev/null
    targets[web]=$(identity web-2 'addresses[0]' | cut -d / -f 1)
    meshd web-2 name add wiki "$(meshd web-2 status --json | jq -r .name)" &>/dev/null
    meshd web-2 expose --https wiki localhost:3000 >/dev/null
    meshd web-2 cert --root >"$work/root.crt"
    head -c 500M /dev/zero >"$work/file"
    echo "daemon off; user root; pid $work/nginx.pid; events {} http { access_log off; sendfile on;" \
        {client_body,proxy,fastcgi,uwsgi,scgi}"_temp_path $work/nginx;" \
        "server { listen 127.0.0.1:3000; root $work; } }" >"$work/nginx.conf"
    background web-2 "$unpacked/bin/nginx" -e stderr -c "$work/nginx.conf"
    printf '%s\n' '{' 'admin off' 'auto_https off' '}' 'wiki.mesh:8443 {' \
        "tls $(echo "$work"/web-2/state/certs/wiki.{crt,key})" 'reverse_proxy 127.0.0.1:3000' '}' >"$work/Caddyfile"
    background web-2 env "HOME=$work" "$unpacked/bin/caddy" run --config "$work/Caddyfile"
    await download caddy-http2
    download meshd-http2 | record first
    for name in "${ways[@]}"; do
        download "$name" >/dev/null
    done
    in_turns measure_download "${ways[@]}"
    heading HTTPS
    columns '' 'Caddy, Gbit/s' meshd ratio
    for name in 1.1 2; do
        row "HTTP/$name" "$(figure "caddy-http$name")" "$(figure "meshd-http$name")" "$(ratio {meshd,caddy}"-http$name")"
    done
    row 'the first, once' '' "$(figure first)" ''
}

download() {
    local port=443 speed
    [[ $1 == meshd-* ]] || port=8443
    speed=$(at web-1 curl -fsS -m 120 "--${1#*-}" --noproxy '*' --cacert "$work/root.crt" -o /dev/null \
        -w '%{speed_download}' --resolve "wiki.mesh:$port:${targets[web]}" "https://wiki.mesh:$port/file") || return
    calculate "$speed * 8e-9"
}

measure_download() { download "$1" | record "$1"; }
