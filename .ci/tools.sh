# shellcheck shell=bash
# Installs the tools that the other scripts need. They source this file in the project's root.
# A test skips if its tool is missing, so a failed installation only warns.
# .ci/portable also sources it in Git Bash on Windows and in macOS's bash 3.2.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/raftviz-ci

on_github() { [[ ${GITHUB_ACTIONS:-} == true ]]; }

# warn MESSAGE: make a message stand out in the log, or in the summary of a workflow's run.
# The summary of the stages repeats the messages in the file $warnings.
warn() {
    [[ -z ${warnings:-} ]] || echo "$1" >>"$warnings"
    if on_github; then
        echo "::warning::$1"
    else
        printf '\n!!! WARNING: %s !!!\n\n' "$1" >&2
    fi
}

# has PROGRAM...: succeed if any of the programs is on the PATH.
has() {
    local program
    for program; do command -v "$program" >/dev/null && return; done
    return 1
}

# as_root COMMAND...: run a command as root, or fail. Only a disposable runner is asked for sudo.
as_root() {
    if ((EUID == 0)); then
        "$@"
    else
        on_github && sudo --non-interactive "$@"
    fi
}

# install_packages PACKAGE...: install Debian packages.
install_packages() {
    has apt-get && as_root apt-get update -qq &&
        as_root env DEBIAN_FRONTEND=noninteractive \
            apt-get install -y -qq --no-install-recommends "$@"
}

# install_from_conda FOLDER PROGRAM PACKAGE...: install packages of conda-forge in a folder of the
# cache, unless that already has the program.
install_from_conda() {
    local folder=$cache/$1 program=$2
    shift 2
    [[ -x $folder/bin/$program ]] ||
        { has micromamba && micromamba create -y -q -p "$folder" -c conda-forge "$@"; }
}

# create_venv: create .venv with the first Python that runs. Windows has a python3 that does not.
create_venv() {
    local candidate
    for candidate in python3 python py; do
        if "$candidate" -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; then
            "$candidate" -m venv .venv
            return
        fi
    done
    echo "expected Python 3.11 or newer on the PATH, as python3, python or py" >&2
    return 1
}

# venv_python ARGUMENT...: run the Python of .venv, which Windows keeps in another folder.
venv_python() {
    if [[ -d .venv/Scripts ]]; then
        .venv/Scripts/python "$@"
    else
        .venv/bin/python "$@"
    fi
}

# install_project EXTRAS: install this checkout with extras in .venv, which is created if need be.
install_project() {
    venv_python -c '' 2>/dev/null || create_venv || return
    venv_python -m pip install -q -e ".[$1]"
}

# has_lessons FOLDER: succeed if `raftviz page --lessons` finds a lesson or a scenario in a folder.
has_lessons() {
    [[ -d $1 ]] || return
    [[ -n $(find "$1/" -mindepth 1 -maxdepth 1 \( -iname '*.md' -o -iname '*.txt' \) \
        ! -name '.*' ! -iname readme.md ! -iname readme.txt) ]]
}

has_browser() { has chromium google-chrome; }
has_deno() { .venv/bin/python -c 'import deno' 2>/dev/null; }

# For the tests of the real terminal, of captured traffic, of PDFs and of the pages.
install_system_tools() {
    local missing=()
    has tmux || missing+=(tmux)
    has zsh || missing+=(zsh)
    has capnp || missing+=(capnproto)
    has pdftotext || missing+=(poppler-utils)
    has_browser || missing+=(chromium fonts-dejavu-core)
    ((${#missing[@]} == 0)) || install_packages "${missing[@]}" ||
        warn "SOME TESTS ARE SKIPPED: cannot install ${missing[*]}"
}

# The releases that --go-lab supports: OLDEST and NEWEST in raftviz/golab/build.py.
# shellcheck disable=SC2034  # .ci/slow reads it
oldest_go=1.22
newest_go=1.26

# use_go RELEASE: install a release of Go, and put it first on the PATH.
use_go() {
    install_from_conda "go-$1" go "go-nocgo=$1" || return
    PATH=$cache/go-$1/bin:$PATH
}

# For the tests of the Go kit and of --go-lab, and for etcd. The host's own Go is the fallback.
# The workflow installs the current release, to show at once whether that needs other patches.
install_go() {
    on_github && has go && return
    use_go $newest_go || warn "GO $newest_go IS NOT TESTED: cannot install it with micromamba"
}

# The source of etcd's raft package, which `check` and `seeds` must not accuse.
install_etcd() {
    install_go
    if has go; then
        [[ -d /usr/share/gocode/src/go.etcd.io/etcd/raft ]] && return
        install_packages golang-etcd-server-dev && return
    fi
    warn "ETCD IS NOT TESTED: cannot install Go and golang-etcd-server-dev"
}

# shellcheck disable=SC2034  # .ci/run and .ci/slow read them
macos_python=3.9 newest_python_with_pycapnp=3.14 newest_python=3.15

# install_python RELEASE: succeed if that Python is installed. It goes last on the PATH, so python3
# stays the host's.
install_python() {
    if ! install_from_conda "python-$1" pip "python=$1" pip; then
        warn "PYTHON $1 IS NOT TESTED: cannot install it with micromamba"
        return 1
    fi
    PATH=$PATH:$cache/python-$1/bin
}

# install_project_on RELEASE EXTRAS: succeed if this checkout is installed with extras in a new
# environment of another Python. $venv is then that environment's folder.
install_project_on() {
    install_python "$1" || return
    venv=$cache/python-$1/venv
    "$cache/python-$1/bin/python" -m venv --clear "$venv" || exit
    "$venv/bin/pip" install -q -e ".[$2]" || exit
}

# For the tests of the wheels and of an installation.
install_uv() {
    PATH=$PATH:$cache/uv/bin
    has uv && return
    venv_python -m venv --clear "$cache/uv" && "$cache/uv/bin/pip" install -q uv && return
    warn "THE TESTS THAT NEED UV ARE SKIPPED: cannot install it"
}

# Succeeds if the workflows and these scripts can be linted.
install_linters() {
    if ! install_from_conda actionlint shellcheck actionlint shellcheck; then
        warn "THE WORKFLOWS AND .ci/ ARE NOT LINTED: cannot install actionlint with micromamba"
        return 1
    fi
    PATH=$cache/actionlint/bin:$PATH
}

# Succeeds if the web page can be tested. Building it needs Deno, from the extra `page`.
install_page_tools() {
    has_deno || install_project page || true
    has_browser && has_deno && return
    local lacking=Chromium
    has_deno || lacking="the extra 'page'"
    warn "THE WEB PAGE IS NOT TESTED: cannot install $lacking"
    return 1
}

# For the test that the page loads from a stock web server.
install_nginx() {
    has nginx /usr/sbin/nginx || install_packages nginx-light ||
        warn "NGINX IS NOT TESTED: cannot install nginx-light"
}

# Succeeds if Windows' Python runs under Wine. The tests are written for Debian's Wine 8.
install_wine() {
    .ci/wine && return
    warn "WINDOWS IS NOT TESTED: cannot install Wine and Windows' Python"
    return 1
}
