"""An image is the root of its nodes. The real kernel is the oracle for changes to its files."""
import gzip
import io
import json
import os
import pathlib
import random
import shutil
import subprocess
import tarfile

import pytest

import simulator
from differential import chosen_cases
from small_images import (base_layer, digest, folder_entry, hard_link, layer, link, log, play, save,
                          script, timed_log, write_layout)

pytestmark = [pytest.mark.area, pytest.mark.needs("host")]
BASE = base_layer()


@pytest.fixture(autouse=True)
def cache(folder, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(folder / "cache"))
    return folder / "cache/ballast/images"


def image(*layers, **defaults):
    save("image.tar", {"app:1": ([BASE, *map(layer, layers)], defaults)})


def extract(data, to):
    subprocess.run(["tar", "-x", "--no-same-owner", "-C", to], input=data, check=True)


@pytest.mark.gate
@pytest.mark.parametrize("form", ["archive", "compressed", "layout", "layout in an archive"])
def test_the_defaults_of_the_image_start_the_node(form):
    layers = [BASE, layer({"entry": '#!/bin/sh\necho "$1 $PWD $A $HOME $LANG"; id; sleep 999'})]
    defaults = {"Entrypoint": ["/entry"], "Cmd": ["it's two"], "Env": ["A=1", "LANG=de"],
                "WorkingDir": "/srv/new", "User": "db"}
    if form.startswith("layout"):
        write_layout("image", layers, defaults)
    else:
        save("image", {"app:1": (layers, defaults)})
    if form == "compressed":
        pathlib.Path("image").write_bytes(gzip.compress(pathlib.Path("image").read_bytes(), 1))
    path = shutil.make_archive("all", "tar", "image") if form.endswith("an archive") else "image"
    play({"app": {"image": path, "ready": True, "environment": {"A": "2"}}})
    assert log() == ["it's two /srv/new 2 /var/db de", "uid=70(db) gid=71(db) groups=71(db)"]


def test_layers_remove_and_replace_what_lies_below():
    image({"d/gone": "", "d/sub/x": "", "d/stays": "1\n", "o/old": "", "o/sub/old": "", "f/x": ""},
          {"d/.wh.gone": "", "d/.wh.sub": "", "o/sub/new": "", "o/.wh..wh..opq": "", "f": "file\n",
           "d/same": hard_link("d/stays"), "lib/through": "link\n"})
    play({"app": script("ls -1 /d /o/*; cat /d/same /f /usr/lib/through")})
    assert log() == ["/d:", "same", "stays", "/o/sub:", "new", "1", "file", "link"]


def test_no_entry_writes_outside_the_cache_and_no_link_shows_the_machine(folder):
    outside = folder / "outside"
    outside.mkdir()
    (outside / "secret").write_text("real\n")
    image({"out": link(str(outside)), "up": link("../" * 9 + str(outside)[1:]),
           "shells": link("/etc/shells"), "secret": link(f"{outside}/secret")},
          {"out/a": "a\n", "up/b": "b\n", "../" * 9 + f"{outside}/c": "c\n", "out/.wh.secret": ""})
    play({"app": script(f"""exec 2>/dev/null; cat /shells /secret /out/secret {outside}/secret
        ln -s {outside}/secret /mine; cat /mine; echo new >/mine; echo d >/up/d; cat /out/*
        ls /ballast {simulator.BALLAST}; chmod 0 /out /out/a; rm -r /out/*""")})
    assert log() == ["a", "b", "c", "d", "new"]
    assert {each.name: each.read_text() for each in outside.iterdir()} == {"secret": "real\n"}


def test_a_copied_folder_keeps_its_links_and_belongs_to_the_user(folder):
    image(User="db")
    os.environ["XDG_CACHE_HOME"] = str(folder / "results")  # is not copied
    pathlib.Path("secret").write_text("real\n")
    os.mkdir("src")
    os.symlink(folder / "secret", "src/out")
    os.symlink("/etc/group", "src/in")
    play({"app": script("exec 2>/dev/null; cat /app/src/*; stat -c %u /app/src; ls /app/*.tar",
                        real_files={"/app": "."})})
    assert log() == ["root:x:0:", "db:x:71:", "staff:x:50:", "70"]


def test_a_copy_follows_the_links_of_the_image_to_its_place_and_hides_those_within():
    image({"etc/used": link("offered"), "etc/offered": "old\n", "app/conf": link("/etc/group"),
           "app/lib": link("/usr/lib"), "app/more": link("/usr/lib")})
    os.makedirs("src/lib")
    for name in ("new", "src/conf", "src/lib/own", "nested"):
        pathlib.Path(name).write_text(name + "\n")
    play({"app": script("cat /etc/offered /app/conf /app/lib/* /app/more/*; stat -c %s /etc/group",
                        real_files={"/etc/used": "new", "/app": "src", "/app/more/z": "nested"})})
    assert log() == ["new", "src/conf", "src/lib/own", "nested", "31"]


def test_a_volume_is_a_file_system_that_begins_with_the_images_folder():
    image({"data/old": folder_entry(uid=70), "data/old/f": {"content": "one\n", "mtime": 5000},
           "data/old/l": link("f"), "declared/d/x": "", "outside/d/x": ""},
          Volumes={"/declared/": {}})
    play({"app": script("""exec 2>/dev/null; : >/tmp/t; : >/fresh/t
        for each in /data/old /declared/d /outside/d; do
          case $(mv -v $each $each.new) in renamed*) echo renamed ;; *) echo copied ;; esac
        done
        stat -c %u /data/old.new; stat -c %Y /data/old.new/f; cat /data/old.new/l; ls /data
        ln /tmp/t /data/t || ln /fresh/t /data/t || echo apart
        rm /fresh/t; rmdir /fresh || echo busy""", volumes=["/data", "/fresh"])})
    assert log() == "renamed renamed copied 70 5000 one old.new apart busy".split()


def test_a_mounted_file_can_be_written_but_keeps_its_name():
    image({"etc/conf": "0\n"})
    group = script("""exec 2>/dev/null; echo 2 >/etc/new
        mv /etc/new /etc/conf || mv /etc/conf /etc/old || rm /etc/conf || echo busy
        echo 3 >>/etc/conf; cat /etc/conf""", volumes=["/etc/conf"])
    group["files"]["/etc/conf"] = ["1"]
    play({"app": group})
    assert log() == ["busy", "1", "3"]


def test_a_read_only_volume_refuses_each_change():
    image({"conf/f": "1\n", "conf/d": folder_entry(), "conf/inner/g": ""})
    changes = ["echo 2 >f", "echo 2 >>f", "echo 2 >new", "mkdir new", "rm f", "rmdir d", "mv f new",
               "ln f new", "ln -s f new", "chmod 600 f", "chown 70 f", "chmod 700 .", ": >/one",
               ": >/var/log/kept/new"]
    group = script("cd /conf\n" + "".join(f"({each}) 2>&1\n" for each in changes) + """
        [ -w f ] || cat f /one; ls -1; mkdir -p d; echo 3 >inner/g; cat inner/g""",
                   volumes=["/conf:ro", "/conf/inner", "/one:ro", "/var/log/kept/.:ro"])
    group["files"]["/one"] = ["one"]
    play({"app": group})
    assert [line.rpartition(": ")[2] for line in log()] == [
        *["Read-only file system"] * len(changes), "1", "one", "d", "f", "inner", "3"]


def test_a_volume_takes_no_other_option():
    image()
    play({"app": script("true", volumes=["/conf:ro,z"])}, code=65)


def test_each_volume_is_a_device_of_its_own():
    image({"data/f": ""})
    play({"app": script("stat -c %d / /data /fresh /data/f - </data/f",
                        volumes=["/data", "/fresh"])})
    root, data, fresh, *of_file = log()
    assert len({root, data, fresh}) == 3 and of_file == [data, data]


def test_a_process_keeps_its_folder_whatever_becomes_of_the_name():
    steps = """exec 2>/dev/null; mkdir -p a/in; echo 1 >a/in/f
        (cd a/in; sleep 0.2; cat f; cat ../in/f; rm f; sleep 0.4; mkdir .; touch g ||
         echo gone) &
        sleep 0.1; mv a b; mkdir -p a/in; echo 2 >a/in/f
        sleep 0.3; rmdir b/in; mkdir b/in; wait; ls b/in
        cd a; mv ../a ../c; cat in/f"""
    os.mkdir("real")
    real = subprocess.check_output(["sh", "-c", steps], cwd="real", text=True)
    image()
    play({"app": script(steps)})
    assert log() == real.splitlines() == ["1", "1", "gone", "2"]


def test_the_rename_of_a_folder_around_a_volume_is_not_simulated():
    image()
    play({"app": script("sleep 1; mv /a /b", volumes=["/a/v"])}, code=2)


@pytest.mark.parametrize("seed", range(6))
def test_a_renamed_folder_of_a_volume_is_whole_after_a_power_loss(seed):
    image({"data/old/kept": "1\n", "data/old/sub/gone": "", "data/old/sub/grown": "2\n",
           "data/old/conf/x": "5\n", "run": folder_entry()})
    group = script("""[ -e /run/pid ] && ls /data && cat /data/*/kept /data/*/*/* && sleep 999
        cd /data; rm old/sub/gone; echo 3 >>old/sub/grown; mkdir old/own; echo 4 >old/own/f
        : >/run/pid; sync; mv old new; [ -e old/kept ] && echo stale""", volumes=["/data"])
    group["files"]["/data/old/conf/y"] = ["6"]
    play({"app": group}, seed=seed, faults=[{"at": "2s", "crash": 1, "for": "1s"}])
    assert log()[0] in ("old", "new") and log()[1:] == ["1", "5", "6", "4", "2", "3"]


def test_a_lock_on_a_file_of_the_image_excludes_the_processes_of_its_own_node():
    image({"lock": "", "data/lock": ""})
    text = """for file in /lock /data/lock /data /etc; do
        flock $file sh -c 'sleep 1; echo first' & sleep 0.1
        flock -n -s $file -c "echo early"; flock -s $file flock -s $file -c "echo second"; done"""
    play({"app": script(text, count=2, volumes=["/data"])})
    assert log(1) == log(2) == ["first", "second"] * 4
    assert [round(time) for time, _ in timed_log(2)] == [1, 1, 2, 2, 3, 3, 4, 4]


@pytest.mark.parametrize("steps", ["flock 8; exec 9>/lock", "exec 9>/lock; flock 8"])
def test_a_lock_on_both_sides_of_the_first_write_is_not_simulated(steps):
    image({"lock": ""})
    text = f"echo begins; sleep 1; exec 8</lock; {steps}; flock -n 9 && echo both"
    play({"app": script(text)}, code=2)
    assert log() == ["begins"]


def test_a_reader_of_a_file_in_a_volume_sees_later_writes():
    image({"data/f": "1\n"})
    play({"app": script("exec 3</data/f; echo 2 >>/data/f; cat <&3", volumes=["/data"])})
    assert log() == ["1", "2"]


def test_the_rename_of_a_folder_syncs_no_other_name():
    image({"data/old/f": ""})
    outcomes = set()
    for seed in range(8):
        play({"app": script("""[ -e /done ] && ls -1 /data && sleep 999
            cd /data; : >tmp; : >/done; sync; mv tmp state; mv old new""", volumes=["/data"])},
             seed=seed, faults=[{"at": "2s", "crash": 1, "for": "1s"}])
        outcomes.add(log()[1])
    assert outcomes == {"tmp", "state"}


def test_a_volume_within_memory_lies_on_the_disk():
    image()
    play({"app": script("cat /dev/shm/v/f 2>/dev/null; echo kept >/dev/shm/v/f; sync",
                        volumes=["/dev/shm/v"])}, faults=[{"at": "2s", "crash": 1, "for": "1s"}])
    assert log() == ["kept"]


@pytest.mark.parametrize("shell", ["busybox", "tini"])
def test_a_crash_behind_busybox_or_an_init_is_the_end_of_the_server(shell):
    image({"opt/" + shell: pathlib.Path(shutil.which("sh")).read_bytes(),
           "opt/sh": link(shell)})
    summary = play({"app": script("sleep 1; sh -c 'kill -SEGV $$' &", server="/opt/sh /script")},
                   code=1)
    assert summary["violations"][0]["property"] == "server_ended"


def test_a_stop_signals_only_the_first_process():
    image()
    text = """sh -c 'trap "echo child" TERM; sleep 9 & wait' &
              trap 'echo first; sleep 1; exit' TERM; wait"""
    play({"app": script(text)}, faults=[{"at": "1s", "stop": 1}])
    assert log() == ["first"]


def test_a_node_ends_with_its_first_process_as_a_container_does():
    image()
    play({"job": {"image": "image.tar", "server": "sh -c 'sleep 999 &'", "runs_once": True},
          "app": script("echo started", after=["job"])})
    assert log(2) == ["started"]


def test_a_cache_that_has_lost_a_file_is_filled_again(cache):
    image({"greeting": "hello\n"})
    play({"app": script("cat /greeting")})
    next(cache.rglob("greeting")).unlink()
    play({"app": script("cat /greeting")})
    assert log() == ["hello"]


def test_a_plain_folder_is_shared_and_never_changed(folder, cache):
    os.mkdir("root")
    for each in (BASE, layer({"data": "old\n"})):
        extract(each, "root")
    play({"app": {**script("cat /data; echo new >/data; rm /etc/group", "root"), "count": 2}})
    assert log(1) == log(2) == ["old"]
    assert (folder / "root/data").read_text() == "old\n" and (folder / "root/etc/group").exists()
    assert not cache.exists()


def test_an_edit_within_the_same_second_changes_the_digest_of_a_plain_folder():
    os.mkdir("root")
    extract(BASE, "root")

    def digest_with(text, nanoseconds):
        pathlib.Path("root/data").write_text(text)
        os.utime("root/data", ns=(0, 10**18 + nanoseconds))
        return play({"app": script("", "root")})["trial_start"]["app"]["image"]

    assert digest_with("1", 0) == digest_with("1", 0) != digest_with("2", 1000)


def test_a_variable_that_the_user_does_not_give_is_unset_as_in_docker():
    image(Env=["UNGIVEN=1", "OTHER=2"])
    play({"app": script("echo ${UNGIVEN-unset} $OTHER", environment={"UNGIVEN": None})})
    assert log() == ["unset 2"]


def random_changes(seed):
    """Outside a volume, a folder of the image cannot be renamed, but mv then copies it."""
    chance = random.Random(seed)

    def path():
        return "/".join(chance.choices("abcl", k=chance.choice([1, 1, 2, 2, 3])))

    forms = ["echo {2} >{0}", "echo {2} >>{0}", "rm {0}", "rm -r {0}", "mkdir {0}", "rmdir {0}",
             "mv -T {0} {1}", "mv -T {0} {1}", "ln -sT {0} {1}", "chmod 7{3}0 {0}", "cat {0}"]
    return [chance.choice(forms).format(path(), path(), number, number % 8) + "; echo $?"
            for number in range(30)]


SHOW = """show() { for f in $1/*; do [ -L $f -o -e $f ] || continue; stat -c '%n %a %F' $f
  if [ -L $f ]; then readlink $f; elif [ -d $f ]; then show $f; else cat $f; fi; done; }"""


@pytest.mark.parametrize("volumes", [[], ["/w"]], ids=["image", "volume"])
@pytest.mark.parametrize("seed", chosen_cases(range(12), int))
def test_changes_to_its_files_act_as_on_linux_and_outlast_a_power_loss(seed, volumes):
    files = {"w/a": folder_entry(), "w/a/a": "1\n", "w/a/b": folder_entry(), "w/a/b/c": "2\n",
             "w/a/l": link("../b"), "w/b": "3\n", "w/c": folder_entry(), "w/l": link("a/b")}
    image(files)
    os.mkdir("real")
    extract(layer(files), "real")
    changes = "\n".join(["exec 2>/dev/null; umask 022", SHOW, *random_changes(seed)])
    real = subprocess.run(["sh", "-c", f"{changes}\necho end; show ."], cwd="real/w", text=True,
                          stdout=subprocess.PIPE, env={"PATH": os.environ["PATH"]}, check=False)
    results, listing = (part.splitlines() for part in real.stdout.split("end\n"))
    play({"app": script(f"{SHOW}\ncd /w; if ! [ -e /done ]; then\n{changes}\n"
                        "echo >/done; sync; fi; show .", volumes=volumes)},
         faults=[{"at": "2s", "for": "1s", "crash": "app"}])
    assert log() == results + listing + listing


def test_a_power_loss_may_undo_a_removal_but_never_loses_the_content():
    image({"data/kept": "old\n", "data/gone": "old\n"})
    outcomes = set()
    for seed in range(1, 9):
        play({"app": script("cat /data/*; echo -; mv /data/kept /data/moved; rm /data/gone")},
             "--seed", seed, faults=[{"at": "2s", "for": "1s", "crash": "app"}])
        outcomes.add(log()[3:].index("-"))
        assert log()[3] == "old"
    assert outcomes == {1, 2}


def test_root_can_change_its_user_and_the_owner_of_a_file():
    image({"var/db": folder_entry(uid=70, gid=71, mode=0o700), "var/conf": ""})
    play({"app": script("""exec 2>/dev/null; stat -c '%u %g %a' /var/db /var/conf
        chown db:staff /var/conf; sync
        setpriv --reuid db --regid db --clear-groups sh -c 'id -u; : >/var/db/x
          chown root /var/db/x; echo $?; setpriv --reuid 0 id || echo denied'
        stat -c '%u %g' /var/db/x""")},
         faults=[{"at": "2s", "for": "1s", "crash": "app"}])
    steps = ["70", "1", "denied", "70 71"]
    assert log() == ["70 71 700", "0 0 644", *steps, "70 71 700", "70 50 644", *steps]


def test_a_node_without_an_image_can_make_links():
    steps = "mkdir d; echo 1 >d/f; ln -s d l; ln -s $PWD/l/f m; ln -s /etc/hostname n; sync"
    node = script(f"[ -L m ] || {{ {steps}; }}; cat m n; readlink l; stat -c %F m")
    del node["image"]
    play({"app": node}, faults=[{"at": "2s", "for": "1s", "crash": "app"}])
    assert log() == ["1", "n1", "d", "symbolic link"] * 2


def test_a_result_replays_elsewhere_and_notices_another_image(folder, monkeypatch):
    image({"data": "1\n", "unread": "1"})
    summary = play({"app": script("cat /data; ls -li /usr/lib", check_determinism=True)})
    with tarfile.open("image.tar") as archive:
        config = json.load(archive.extractfile("manifest.json"))[0]["Config"]
    assert summary["trial_start"]["app"]["image"] == "sha256:" + config.removesuffix(".json")
    shutil.copytree("out", "other/place/out")
    shutil.move("image.tar", "other/place")
    os.chdir("other/place")
    monkeypatch.setenv("XDG_CACHE_HOME", str(folder / "other/cache"))

    def replay():
        done = simulator.ballast("replay", "out", "--allow-programs", "--json", code=None)
        return json.loads(done.stdout)

    assert replay()["reproduced"] and "same_program" not in replay()
    image({"data": "1\n", "unread": "2"})
    assert not replay()["same_program"]


def test_groups_start_after_others_are_ready_or_done():
    image()
    waits = {"command": "sh -c '[ -e /up ]'"}
    play({"app": script("echo app", after=["migrate"]),
          "migrate": {"image": "image.tar", "server": "sh -c 'echo begin; sleep 1'",
                      "runs_once": True, "after": ["db"]},
          "db": script("sleep 1.5; : >/up; echo up", ready=waits)}, duration="9s",
         faults=[{"at": "6s", "for": "1s", "crash": ["app", "migrate", "db"]}])
    (app, again), (migrate,), (db, _) = ([at for at, _ in timed_log(node)] for node in (1, 2, 3))
    assert db < migrate < db + 1.2 and 1 < app - migrate < 1.2
    assert again == pytest.approx(7, abs=0.1)


@pytest.mark.parametrize("more", [{"after": ["app"]}, {"after": ["nobody"]}, {"user": "nobody"},
                                  {"image": "postgres:16"}, {"image": "image.tar#other"},
                                  {"server": "python3"}, {"ready": {"command": "pg_isready"}},
                                  {"server": "sh -c 'exit 3'", "runs_once": True}])
def test_a_group_that_cannot_start_is_refused(more):
    image()
    assert len(play({"app": {**script(""), **more}}, code=65)["errors"]) == 1


@pytest.mark.parametrize("damage", ["cut", "changed", "huge"])
def test_a_bad_archive_is_refused_and_leaves_nothing_in_the_cache(damage, cache):
    image({"data": "precious" * 999})
    whole = pathlib.Path("image.tar").read_bytes()
    if damage == "huge":
        info = tarfile.TarInfo("huge")
        info.size = 17 << 30
        save("image.tar", {"app:1": ([info.tobuf() + bytes(9999)], {})})
    else:
        pathlib.Path("image.tar").write_bytes(
            whole[:len(whole) // 2] if damage == "cut" else whole.replace(b"precious", b"poisoned"))
    assert len(play({"app": script("")}, code=65)["errors"]) == 1
    assert not list(cache.glob("*"))


def test_the_cache_has_one_entry_for_each_digest(cache):
    for size in range(50, 70, 3):  # The padding of SHA-256 depends on the size.
        image(Labels={"padding": "x" * size})
        play({"app": script("")})
        with tarfile.open(fileobj=io.BytesIO(pathlib.Path("image.tar").read_bytes())) as archive:
            config = json.load(archive.extractfile("manifest.json"))[0]["Config"]
            assert (cache / digest(archive.extractfile(config).read())[7:]).is_dir()
