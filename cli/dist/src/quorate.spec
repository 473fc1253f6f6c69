# Packages the same files and scripts as the .deb. The script "build" defines the macros.
# The Java runtime is private: it provides no libraries, and its files are not stripped or repacked.
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio

Name: quorate
Version: %{quorate_version}
Release: 1
Summary: etcd cluster lifecycle and backup manager
License: Apache-2.0
%{?maintainer:Packager: %{maintainer}}
%{?project_url:URL: %{project_url}}
AutoReqProv: no
Requires: libc.so.6()(64bit), libstdc++.so.6()(64bit), libz.so.1()(64bit), /usr/bin/flock, /usr/bin/setsid
Recommends: ca-certificates

%description
Quorate manages etcd clusters, backs them up, and restores them to any point
in time. This package includes its own Java runtime.

%install
cp -al "%{_topdir}/tree/usr" "%{buildroot}"

%posttrans
set -- configure
%include %{_topdir}/debian/postinst

%preun
[ "$1" = 0 ] || exit 0
set -- remove
%include %{_topdir}/debian/prerm

%files
/usr/bin/quorate
/usr/lib/quorate
/usr/share/bash-completion/completions/quorate
/usr/share/doc/quorate
/usr/share/man/man1/quorate.1.gz
/usr/share/quorate
